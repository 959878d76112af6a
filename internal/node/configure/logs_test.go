package configure_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

const logsBlock = "logs {\n  receiver = \"https://logs.example.net:19532\"\n}\n"

// withReceiver is a node.hcl whose firewall lets the journal out.
func withReceiver(block string) string {
	return strings.Replace(config, "firewall {", "firewall {\n  log_receivers = [\"192.0.2.9\"]", 1) + block
}

// Only root can read the files of the shipper.
func TestLogs(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	o, fw, log := machine(t, nodetest.Credentials(ca, withReceiver(logsBlock), "node.example"))
	o.Baked.LogShipping = true
	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	if got := read(t, o.Root, "run/hostcheck/logs/receiver"); got != "RECEIVER=https://logs.example.net:19532\n" {
		t.Errorf("receiver: %q", got)
	}
	if got := read(t, o.Root, "run/hostcheck/logs/ca.crt"); got != string(ca.PEM) {
		t.Error("the CA of the receiver is not the cluster's")
	}
	if info, err := os.Stat(filepath.Join(o.Root, "run/hostcheck/logs")); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("%v, %v", info, err)
	}
	if fw.elements("log_receivers4") != 1 || fw.elements("log_receivers6") != 0 || log.Len() == 0 || strings.Contains(log.String(), "node.hcl has no logs block") {
		t.Errorf("firewall %+v\n%s", fw.sets, log)
	}

	// A later boot without the block: nothing is shipped.
	put(t, o.Credentials, node.CredentialConfig, config)
	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(o.Root, "run/hostcheck/logs")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the receiver is still there: %v", err)
	}
	if !strings.Contains(log.String(), "node.hcl has no logs block") {
		t.Errorf("no warning that nothing is shipped:\n%s", log)
	}
}

func TestLogsOfAnotherImage(t *testing.T) {
	for name, c := range map[string]struct {
		ships bool
		port  int
		want  string
	}{
		"without a shipper": {false, 19532, "logs: this image was baked without log shipping"},
		"with another port": {true, 443, "logs: receiver: port 19532, but this image allows port 443 only"},
	} {
		t.Run(name, func(t *testing.T) {
			o, fw, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), withReceiver(logsBlock), "node.example"))
			o.Baked.LogShipping, o.Baked.LogPort = c.ships, c.port
			if _, err := configure.Run(t.Context(), o); err == nil || !strings.Contains(hints.Render(err), c.want) {
				t.Errorf("%v, want %q", err, c.want)
			}
			if fw.sets == nil {
				t.Error("monitoring cannot reach the agent and read why")
			}
		})
	}
}

// The shipper is restarted only for a new certificate of the node or a new CA of the receiver.
func TestRenewedLogs(t *testing.T) {
	r := &renewing{t: t, ca: certtest.NewCA(t, certtest.Today())}
	r.o, _, _ = machine(t, nodetest.Credentials(r.ca, withReceiver(strings.Replace(logsBlock, "\n}", "\n  ca = \"credential:strongroom.logs.ca\"\n}", 1)), "node.example", "127.0.0.1"))
	r.o.Baked.LogShipping = true
	put(t, r.o.Credentials, node.CredentialLogsCA, string(certtest.NewCA(t, certtest.Today()).PEM))
	r.configure()
	if done, err := r.renew(); err != nil || done.Logs {
		t.Errorf("nothing is new: %+v, %v", done, err)
	}
	other := string(certtest.NewCA(t, certtest.Today()).PEM)
	put(t, r.o.Credentials, node.CredentialLogsCA, other)
	if done, err := r.renew(); err != nil || !done.Logs || done.TLS || read(t, r.o.Root, "run/hostcheck/logs/ca.crt") != other {
		t.Errorf("a new CA: %+v, %v", done, err)
	}
	fresh := nodetest.Credentials(r.ca, config, "node.example", "127.0.0.1")
	r.offer(fresh.Material)
	if done, err := r.renew(); err != nil || !done.Logs || !done.TLS {
		t.Errorf("a new certificate: %+v, %v", done, err)
	}
}
