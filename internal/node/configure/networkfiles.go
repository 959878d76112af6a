package configure

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node/networkd"
)

const (
	networkdDirectory = "/run/systemd/network"
	// kernelUnit loads the modules in modulesPath, and sets the host name in hostnamePath.
	kernelUnit   = "strongroom-network-kernel.service"
	hostnamePath = "/run/hostcheck/hostname.conf"
	// modulesPath outlasts a boot, because a node.hcl from the network can arrive after the kernel has been locked.
	modulesPath = "/var/lib/hostcheck/network-modules.conf"
	// A drop-in of chrony's unit reads chronyOptionsPath, which selects chronyPath instead of the image's file.
	chronyOptionsPath = "/run/hostcheck/chrony.env"
	chronyPath        = "/run/hostcheck/chrony.conf"
	chronyOfImage     = "/etc/chrony/chrony.conf"
	// fetchedPath contains the node.hcl for which the network was changed after it had started.
	fetchedPath = "/run/hostcheck/fetched.json"
)

// writeFiles writes the files for the network in effect, and deletes those of an earlier one.
func (nw network) writeFiles(state *netconf.State) error {
	state.Merge()
	n := state.Network
	nw.fitToMachine(n)
	files := map[string]string{hostnamePath: "", chronyPath: "", chronyOptionsPath: ""}
	for _, name := range namesIn(filepath.Join(nw.root, networkdDirectory)) {
		if strings.HasPrefix(name, networkd.Prefix) {
			files[filepath.Join(networkdDirectory, name)] = ""
		}
	}
	for name, content := range networkd.Files(n) {
		files[filepath.Join(networkdDirectory, name)] = content
	}
	if n.Hostname != "" {
		files[hostnamePath] = "kernel.hostname = " + n.Hostname + "\n"
	}
	if len(n.NTPServers)+len(n.NTSServers) > 0 {
		image, err := text.ReadFile(filepath.Join(nw.root, chronyOfImage))
		if err != nil {
			return fmt.Errorf("cannot read chrony's configuration: %w", err)
		}
		files[chronyPath] = networkd.Chrony(n, string(image))
		files[chronyOptionsPath] = `DAEMON_OPTS="-F 1 -f ` + chronyPath + "\"\n" // -F 1 is Debian's: a seccomp filter
	}
	var errs []error
	for path, content := range files {
		errs = append(errs, nw.writeOrRemove(path, content))
	}
	// Only Run, which knows the final network, deletes the list. A full disk must not cost the node its network: the
	// kernel also loads these modules on demand.
	if len(n.Modules()) > 0 {
		if err := nw.addModules(n); err != nil {
			nw.log.Warn("cannot note the network's kernel modules", "error", err)
		}
	}
	return errors.Join(errs...)
}

func (nw network) writeModules(n *netconf.Network) error {
	return nw.writeOrRemove(modulesPath, strings.Join(n.Modules(), "\n"))
}

// addModules also keeps the modules that are listed already.
func (nw network) addModules(n *netconf.Network) error {
	listed, _ := text.ReadFile(filepath.Join(nw.root, modulesPath)) // The file is often absent.
	modules := n.Modules()
	for module := range strings.FieldsSeq(string(listed)) {
		if !slices.Contains(modules, module) {
			modules = append(modules, module)
		}
	}
	return nw.writeOrRemove(modulesPath, strings.Join(modules, "\n"))
}

func (nw network) writeState(state *netconf.State) error {
	content, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return nw.writeOrRemove(netconf.StatePath, string(content))
}

// writeOrRemove writes a file that everybody can read, or removes it if it would be empty.
func (nw network) writeOrRemove(path, content string) (err error) {
	if content != "" {
		err = atomicfile.WriteFile(filepath.Join(nw.root, path), []byte(content), 0o644)
	} else if err = os.Remove(filepath.Join(nw.root, path)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return nil
}
