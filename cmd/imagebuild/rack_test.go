package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// rackOfOne returns the text of an inventory with one machine, its image, and the context file of its node.
func rackOfOne(t *testing.T, b *bmctest.BMC) (text, image, contexts string) {
	operators := operatortest.NewSite(t)
	n := operators.Start("node-1", worker.Handlers{operator.Status: func(_ context.Context, c *worker.Call) (any, error) {
		if !b.Machine.On() {
			return nil, errors.New("the machine is off")
		}
		return operator.NodeStatus{Node: c.Node, Image: operator.Image{FeatureLevel: feature.Current, Name: "vault", Version: "1.4.0"}, GateOpen: true,
			Verdict: &operator.Verification{Verdict: "pass", Stage: "member"},
			Server:  operator.ServerStatus{State: operator.ServerActive, Role: "leader"}}, nil
	}})
	contexts = operators.ContextFile(operators.Issue(operator.Reader))
	if err := nodeclient.Update(contexts, func(f *nodeclient.File) error {
		f.Contexts["test"].Port = int(netip.MustParseAddrPort(n.Address).Port())
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	t.Setenv("BMC_PASSWORD", b.Password)
	image = manifestWith(t, func(map[string]string) {})
	text = fmt.Sprintf(`image    = %q
seed_key = "seed.key"
machine "one" {
  mac     = "52:54:00:00:00:01"
  disk    = "size:1TB"
  address = "127.0.0.1"
  bmc {
    address     = %q
    username    = %q
    password    = "env:BMC_PASSWORD"
    fingerprint = %q
  }
  node {
    cluster { name = "prod" }
    api_addr     = "https://one.test:8200"
    cluster_addr = "https://one.test:8201"
    operator { clients = ["10.0.0.1"] }
    firewall {
      api_clients   = ["10.0.0.1"]
      log_receivers = ["10.1.3.4"]
    }
  }
}
`, image, b.Config.Address, b.Config.Username, b.Config.Fingerprint)
	return text, image, contexts
}

func TestRackCommandsReportEachMachine(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	text, image, contexts := rackOfOne(t, b)
	good := writeTemporary(t, "rack.hcl", text)
	bad := writeTemporary(t, "bad.hcl", strings.Replace(text, "api_addr ", "api_adr ", 1))
	t.Setenv("WRONG_PASSWORD", "wrong")
	blocked := writeTemporary(t, "rack.hcl", strings.Replace(text, "BMC_PASSWORD", "WRONG_PASSWORD", 1))
	withBlocks := func(blocks string) string {
		return writeTemporary(t, "rack.hcl", strings.Replace(text, "node {\n", "node {\n"+blocks, 1))
	}
	expired := withBlocks("auth \"cert\" {}\n" + nodetest.BootstrapWithPGP(t, time.Hour))
	unshipped := withBlocks("logs { receiver = \"https://10.1.3.4:19532\" }\n")
	encrypted := manifestWith(t, func(p map[string]string) { p["data_encryption"] = "tpm" })
	noRecovery := writeTemporary(t, "rack.hcl", strings.Replace(text, image, encrypted, 1))
	for _, c := range []struct {
		inventory, arguments string
		ok                   bool
		want                 string
	}{
		{good, "status", true, "one      127.0.0.1  off"},
		{good, "status --format json", true, `"schema": "strongroom.rack-status/v1"`},
		{good, "plan --print-node-config one", true, `cluster { name = "prod" }`},
		{good, "plan", false, `install_disk = "rack"`},
		{noRecovery, "status", true, "notice: node.hcl of one: node.hcl has no recovery block"},
		{noRecovery, "erase one", false, "has no netboot bundle"},
		{noRecovery, "plan --print-node-config one", false, "no recovery block"},
		{unshipped, "status", true, "without log shipping"},
		{unshipped, "plan", false, "without log shipping"},
		{expired, "plan --print-node-config one", true, "share holder: cannot encrypt"},
		{blocked, "up --dry-run", false, "one is blocked"},
		{good, "up --yes", true, "one: it is a verified member"},
		{good, "status", true, "on     vault 1.4.0  pass     active  leader"},
		{good, "plan", true, "one      nothing  it is a verified member"},
		{expired, "status", true, "share holder: cannot encrypt"},
		{expired, "plan", true, "it is a verified member"},
		{noRecovery, "up one --yes", true, "it is a verified member"},
		{good, "up --dry-run --yes", true, "1. one: change nothing"},
		{good, "up two", false, `has no machine "two"`},
		{good, "up --parallel 0", false, "greater than zero"},
		{good, "erase", false, "exactly one machine"},
		{bad, "up", false, `bad.hcl:15: unknown key "api_adr"`},
		{filepath.Join(t.TempDir(), "rack.hcl"), "plan", false, "name it with --inventory"},
	} {
		if c.arguments == "up --yes" && c.ok { // From here on, the machine is a node.
			_ = b.Machine.Start(bmc.Start{Target: bmc.Disk})
		}
		code, stdout, stderr := cli(append(strings.Fields("rack "+c.arguments), "-i", c.inventory, "--context-file", contexts)...)
		if (code == 0) != c.ok || !strings.Contains(stdout+stderr, c.want) {
			t.Errorf("%s: exit %d, want %q in:\n%s%s", c.arguments, code, c.want, stdout, stderr)
		}
	}
	if len(b.Machine.Starts()) != 1 {
		t.Error("a command has started the machine")
	}
}

func TestRackDiscoverAndCheckWorkBeforeThereIsAnImage(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	untrusted := bmctest.Start(t, bmctest.Options{})
	t.Setenv("BMC_PASSWORD", b.Password)
	code, blocks, stderr := cli("rack", "discover", "--username", bmc.Username, untrusted.Config.Address,
		b.Config.Address+"="+b.Config.Fingerprint)
	if code != 1 || !strings.Contains(stderr, untrusted.Config.Fingerprint) || strings.Contains(blocks, b.Password) {
		t.Fatalf("exit %d:\n%s%s", code, blocks, stderr)
	}
	inventory := writeTemporary(t, "rack.hcl", "image = \"none\"\nseed_key = \"none\"\n"+blocks)
	saved := filepath.Join(t.TempDir(), "answers.json")
	code, stdout, stderr := cli("rack", "check", "-i", inventory, "--context-file", saved+".none", "--save", saved)
	if code != 1 || !strings.Contains(stdout, "FAILS    image") || !strings.Contains(stdout, "matches the machine block") {
		t.Fatalf("exit %d:\n%s%s", code, stdout, stderr)
	}
	b.Close()
	if _, replayed, stderr := cli("rack", "check", "--replay", saved); replayed != stdout {
		t.Errorf("the replay printed:\n%s%s\ninstead of:\n%s", replayed, stderr, stdout)
	}
	code, _, stderr = cli("rack", "discover", "--username", "a", "--password-from", "hunter2", b.Config.Address)
	if code != exitUsage || strings.Contains(stderr, "hunter2") {
		t.Errorf("exit %d: %s", code, stderr)
	}
}
