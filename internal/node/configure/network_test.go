package configure_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	networkBlock = `network {
  hostname    = "vault-1"
  ntp_servers = ["ntp.example.net"]
  bond "bond0" {
    interfaces = ["eno1", "eno2"]
    mode       = "active-backup"
    addresses  = ["10.0.2.15/24"]
  }
}
`
	bondFile = "run/systemd/network/75-strongroom-named-bond0.network"
)

// immutable is a node with one port. It records the units that are started or restarted.
func immutable(t *testing.T, document string) (configure.Options, *[]string, *bytes.Buffer) {
	t.Helper()
	o, _, log := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), document, "node.example"))
	for _, dir := range []string{"run/systemd/network", "run/hostcheck", "var/lib/hostcheck", "etc/chrony", "proc/sys/kernel"} {
		if err := os.MkdirAll(filepath.Join(o.Root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	put(t, o.Root, "etc/chrony/chrony.conf", "pool image.example.net\nport 0\n")
	units := &[]string{}
	queue := func(_ context.Context, unit string) error { *units = append(*units, unit); return nil }
	remove := func(name string) error { return queue(t.Context(), "delete "+name) }
	o.Interfaces = &configure.Interfaces{Start: queue, Restart: queue, Delete: remove, Links: func() ([]netconf.Link, error) {
		return []netconf.Link{{Name: "ens3", MAC: "52:54:00:00:00:01", Up: true, Carrier: true}}, nil
	}}
	return o, units, log
}

func bootWithNetwork(t *testing.T, o configure.Options) error {
	t.Helper()
	if err := configure.PrepareNetwork(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	_, err := configure.Run(t.Context(), o)
	return err
}

func TestNetworkIsWrittenBeforeItStarts(t *testing.T) {
	o, units, log := immutable(t, config+networkBlock)
	if err := bootWithNetwork(t, o); err != nil || len(*units) > 0 {
		t.Fatalf("error %v, restarted %v", err, *units)
	}
	for path, want := range map[string]string{
		bondFile: "Address=10.0.2.15/24\n", "run/hostcheck/hostname.conf": "= vault-1\n",
		"run/hostcheck/chrony.conf": "server ntp.example.net iburst\nport 0\n", "var/lib/hostcheck/network-modules.conf": "bonding",
	} {
		if got := read(t, o.Root, path); !strings.Contains(got, want) {
			t.Errorf("%s lacks %q:\n%s", path, want, got)
		}
	}
	for _, want := range []string{"eno1 does not exist", "ens3 (52:54:00:00:00:01, link up)"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the console lacks %q:\n%s", want, log)
		}
	}
}

func TestNetworkStaysWithoutAValidBlock(t *testing.T) {
	for block, valid := range map[string]bool{"": true, strings.Replace(networkBlock, "/24", "", 1): false} {
		o, units, log := immutable(t, config+block)
		err := bootWithNetwork(t, o)
		files, _ := os.ReadDir(o.Root + "/run/systemd/network")
		state, _ := netconf.ReadState(o.Root)
		if (err == nil) != valid || len(files)+len(*units) > 0 || state != nil || strings.Contains(log.String(), "ens3") == valid {
			t.Errorf("%q: error %v, files %v, units %v, state %v, console:\n%s", block, err, files, *units, state, log)
		}
	}
}

func TestNetworkIsSetUpDespiteAMistakeElsewhere(t *testing.T) {
	o, _, _ := immutable(t, config+"nonsense = 1\n"+networkBlock)
	if err := bootWithNetwork(t, o); err == nil {
		t.Error("the file is accepted")
	}
	read(t, o.Root, bondFile)
}

func TestLateNetworkIsAppliedOnceAndOutlastsItsSource(t *testing.T) {
	o, units, _ := immutable(t, config+networkBlock)
	for range 2 {
		if _, err := configure.Run(t.Context(), o); err != nil {
			t.Fatal(err)
		}
		os.Remove(filepath.Join(o.Credentials, node.CredentialConfig))
	}
	read(t, o.Root, bondFile)
	if want := []string{"strongroom-network-kernel.service", "systemd-networkd.service", "chrony.service"}; !slices.Equal(*units, want) {
		t.Errorf("units %v, want %v", *units, want)
	}
}

func TestLateBondLeavesTheNetworkOfALockedKernelAlone(t *testing.T) {
	o, units, _ := immutable(t, config+networkBlock)
	put(t, o.Root, "proc/sys/kernel/modules_disabled", "1\n")
	_, err := configure.Run(t.Context(), o)
	if err == nil || !strings.Contains(err.Error(), "cannot load bonding") || len(*units) > 0 {
		t.Errorf("error %v, units %v", err, *units)
	}
	read(t, o.Root, "var/lib/hostcheck/network-modules.conf")
}

func TestReloadLeavesANewNetworkToTheNextBoot(t *testing.T) {
	o, units, _ := immutable(t, config+networkBlock)
	if err := bootWithNetwork(t, o); err != nil {
		t.Fatal(err)
	}
	put(t, o.Credentials, node.CredentialConfig, config+strings.Replace(networkBlock, ".15/", ".16/", 1))
	trial, err := configure.BeginTrial(o.Root, nil, false)
	if err != nil {
		t.Fatal(err)
	}
	_, err = configure.Run(t.Context(), o)
	if err == nil || !strings.Contains(err.Error(), "could not undo a mistake") {
		t.Errorf("error %v", err)
	}
	if len(*units) > 0 || !strings.Contains(read(t, o.Root, bondFile), ".15/") {
		t.Errorf("the reload has changed the network; units %v", *units)
	}
	if err := trial.End(); err != nil {
		t.Fatal(err)
	}
	if err := bootWithNetwork(t, o); err != nil || !strings.Contains(read(t, o.Root, bondFile), ".16/") {
		t.Errorf("the next boot does not use the source's network: %v", err)
	}
}

// networked returns a node that has booted with a bond, the terms under which its admin sends a file, and its units.
func networked(t *testing.T, sent string) (*operated, configure.Terms, *[]string) {
	o, units, _ := immutable(t, operatedConfig+networkBlock)
	m := &operated{Options: o, t: t}
	m.addOperatorGroup()
	admin := m.newAdmin("etc/operators.crt")
	put(t, m.Credentials, node.CredentialOperatorCA, read(t, m.Root, "etc/operators.crt"))
	must.NoError(t, bootWithNetwork(t, o))
	terms := m.vouch(admin, configsig.Sent, sent)
	terms.Confirmed = true
	return m, terms, units
}

func (m *operated) expectAddress(want string) {
	m.t.Helper()
	if got := read(m.t, m.Root, bondFile); !strings.Contains(got, "Address="+want) {
		m.t.Errorf("the node lacks the address %s:\n%s", want, got)
	}
}

func TestConfirmedReloadChangesTheNetworkAndCanReturn(t *testing.T) {
	sent := operatedConfig + strings.NewReplacer(".15/", ".16/", "active-backup", "802.3ad").Replace(networkBlock)
	m, terms, units := networked(t, sent)
	if _, err := m.try(sent, configure.Terms{Vouchers: terms.Vouchers}); err == nil || len(*units) > 0 {
		t.Fatalf("without a confirmation: error %v, units %v", err, *units)
	}
	trial, err := m.try(sent, terms)
	if err != nil || !trial.ChangesInterfaces() || (*units)[0] != "delete bond0" {
		t.Fatalf("error %v, units %v", err, *units)
	}
	m.expectAddress("10.0.2.16/")
	m.revert(trial)
	m.expectAddress("10.0.2.15/")
}

func TestReturnUndoesAChangeOfTheNetworkThatHasFailedHalfway(t *testing.T) {
	sent := operatedConfig + strings.Replace(networkBlock, ".15/", ".16/", 1)
	m, terms, _ := networked(t, sent)
	m.Interfaces.Restart = func(context.Context, string) error { return os.ErrDeadlineExceeded }
	trial, err := m.try(sent, terms)
	if err == nil {
		t.Fatal("the reload has succeeded")
	}
	m.Interfaces.Restart = m.Interfaces.Start
	m.revert(trial)
	m.expectAddress("10.0.2.15/")
}

func TestMovedNodeBeginsItsBootWithItsNewAddress(t *testing.T) {
	sent := operatedConfig + strings.Replace(networkBlock, ".15/", ".16/", 1)
	m, terms, _ := networked(t, sent)
	m.reload(sent, terms)
	must.NoError(t, configure.PrepareNetwork(t.Context(), m.Options))
	m.expectAddress("10.0.2.16/")
}

func TestOnlyAValidChangeOfTheInterfacesStopsTheServer(t *testing.T) {
	for change, want := range map[[2]string]bool{{"vault-1", "vault-2"}: false, {"/24", ""}: false, {"/24", "/25"}: true, {networkBlock, ""}: true} {
		trial := configure.Trial{Previous: []byte(config + networkBlock), Terms: configure.Terms{Confirmed: true}}
		trial.Sent = []byte(config + strings.Replace(networkBlock, change[0], change[1], 1))
		if got := trial.ChangesInterfaces(); got != want {
			t.Errorf("%q: got %v", change, got)
		}
	}
}

func TestNetworkBlockIsRefusedOnAnInstalledHost(t *testing.T) {
	o, _, _ := immutable(t, config+networkBlock)
	o.Interfaces = nil
	if _, err := configure.Run(t.Context(), o); err == nil || !strings.Contains(hints.Render(err), "only an immutable node") {
		t.Errorf("error %v", err)
	}
}
