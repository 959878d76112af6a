package diagnose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Collector sends the files of a support archive. The client adds the status, the journal and a probe, and encrypts
// the archive, so the node needs neither room on its disk nor the recipient's key.
type Collector struct {
	Root string // "/" on a node
	// Capture writes the recording of a verification, as "hostcheck capture" does. It contains the units, processes,
	// mounts, sockets, firewall and clock.
	Capture func(context.Context, io.Writer) error
}

// File is the item that precedes the data of a file.
type File struct {
	Name string `json:"name"`
}

// SupportResult ends the files of the operation support.
type SupportResult struct {
	Problems []string `json:"problems,omitempty"` // why a file is missing or incomplete
}

// supportFiles is the closed list of the files that are copied. A node need not have all of them.
var supportFiles = []struct{ name, path string }{
	{"report.json", "/run/hostcheck/report.json"},
	{"configure-error.txt", check.ConfigureErrorPath},
	{"node.hcl", "/run/hostcheck/node.hcl"},
	{"snapshot.json", "/run/hostcheck/snapshot.json"},
	{"os-release.txt", "/usr/lib/os-release"},
	{"network/routes-ipv4.txt", "/proc/net/route"},
	{"network/routes-ipv6.txt", "/proc/net/ipv6_route"},
	{"network/neighbours.txt", "/proc/net/arp"},
	{"network/counters.txt", "/proc/net/dev"},
	{"network/protocols.txt", "/proc/net/snmp"},
	{"network/resolv.conf", "/run/systemd/resolve/resolv.conf"},
	{"machine/uptime.txt", "/proc/uptime"},
	{"machine/load.txt", "/proc/loadavg"},
	{"machine/memory.txt", "/proc/meminfo"},
	{"machine/disks.txt", "/proc/diskstats"},
	{"machine/partitions.txt", "/proc/partitions"},
	{"machine/pressure-cpu.txt", "/proc/pressure/cpu"},
	{"machine/pressure-io.txt", "/proc/pressure/io"},
	{"machine/pressure-memory.txt", "/proc/pressure/memory"},
}

const maxSupportFile = 16 << 20

// Handlers returns the operation support.
func (c Collector) Handlers() worker.Handlers {
	return worker.Handlers{operator.Support: worker.Handle(c.collect)}
}

// collect goes on after a file that fails, because an archive is wanted most from a node that is broken.
func (c Collector) collect(ctx context.Context, call *worker.Call, _ struct{}) (result SupportResult, _ error) {
	send := func(name string, write func(context.Context, io.Writer) error) {
		err := call.Item(File{name})
		if err == nil {
			err = write(ctx, call)
		}
		if err != nil {
			result.Problems = append(result.Problems, fmt.Sprintf("%s: %v", name, hints.Render(err)))
		}
	}
	for _, f := range supportFiles {
		content, err := text.ReadFileUpTo(filepath.Join(c.Root, f.path), maxSupportFile)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		send(f.name, func(_ context.Context, w io.Writer) error {
			if err == nil {
				_, err = io.WriteString(w, redact(f.path, content))
			}
			return err
		})
	}
	send("network/addresses.txt", writeAddresses)
	send("capture.json", c.Capture)
	return result, ctx.Err()
}

// redact leaves the node's own JSON as it is: it contains no secrets, and must remain valid.
func redact(path string, content []byte) string {
	switch {
	case path == check.ConfigureErrorPath: // The escapes of its JSON would hide a secret from the patterns.
		return secrets.RedactMessage(check.DecodeConfigureFailure(content).Text) + "\n"
	case filepath.Ext(path) == ".json":
		return string(content)
	case filepath.Ext(path) == ".hcl":
		return secrets.Redact(string(content))
	}
	return secrets.RedactMessage(string(content))
}

func writeAddresses(_ context.Context, w io.Writer) error {
	interfaces, err := net.Interfaces()
	for _, i := range interfaces {
		addresses, addressErr := i.Addrs()
		_, writeErr := fmt.Fprintf(w, "%s mtu %d %s %s %v\n", i.Name, i.MTU, i.Flags, i.HardwareAddr, addresses)
		err = errors.Join(err, addressErr, writeErr)
	}
	return err
}
