//go:build boot && slow

package boot

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

const sharesOnTheNode = `bootstrap {
  here      = true
  threshold = 2
  nodes     = ["node-1.lab"]
  share "alice" { age = %[1]q }
  share "bob" { age = %q }
  provisioner { age = %[1]q }
  login "admins" {
    policy = "admin"
    names  = ["*.people.lab"]
  }
  login "break-glass" {
    policy = "break-glass"
    names  = ["*.glass.lab"]
  }
}
`

// The sandboxes, AppArmor and the TPM take part only in a real boot. One person has both shares here.
func TestKeyHoldersRekeyAndUnsealAnAttestedNode(t *testing.T) {
	alice := must.Get(agekey.Generate())
	bob := must.Get(agekey.Generate())
	c := newCluster(t, vmcluster.ClusterOptions{Nodes: 1, Operator: true, TPM: true,
		Blocks: []string{fmt.Sprintf(sharesOnTheNode, alice.Recipient(), bob.Recipient())}})
	ctx := t.Context()
	must.NoError(t, c.Start(ctx, "node-1"))
	member := must.Get(c.Member("node-1"))
	console := func() string { return string(must.Get(os.ReadFile(member.ConsoleLog()))) }
	eventually.True(t, "the bootstrap has finished", 15*time.Minute, func() bool { return strings.Contains(console(), "the cluster is ready") })

	a := adminOf(t, c)
	keys := filepath.Join(t.TempDir(), "keys.txt")
	must.NoError(t, os.WriteFile(keys, fmt.Appendf(nil, "%s\n%s\n", alice, bob), 0o600))
	h := holder.New(a.session, holder.NewIdentity(keys, nil), func(sentence string) { t.Log(sentence) })
	directory, _ := finished(t)
	h.Images = append(h.Images, must.Get(measure.Parse(must.Get(os.ReadFile(filepath.Join(directory, "measurements.json"))))))
	if status := must.Get(nodeclient.Status(ctx, a.nodes[0])); len(status.Problems) > 0 {
		t.Errorf("the status has these problems: %q", status.Problems)
	}
	saved := must.Get(h.Fetch(ctx, must.Get(holder.Outstanding(ctx, a.nodes))))
	if len(saved) != 3 || saved[0].Storage == "" {
		t.Fatalf("fetched %v, want two shares that identify their storage, and a token", saved)
	}

	m := must.Get(h.Connect(ctx, keyshares.Rekey))
	// From Vault 2.0 on, the start requires a break-glass login. The holders need none, because the agent has its own.
	glass := must.Get(c.Authority().Issue("alice.glass.lab"))
	logout := must.Get(m.Login(ctx, must.Get(tls.X509KeyPair(glass.Cert, glass.Key))))
	must.NoError(t, m.Start(ctx, m.Present()))
	logout()
	m.Token = nil
	must.NoError(t, m.Approve(ctx))
	if m.Running.Stage != keyshares.Finished {
		t.Fatalf("the rekey is at %+v", m.Running)
	}
	restart := nodeops.Turn{Operation: operator.Restart, RiskQuorum: true, Parameters: func(p messages.StopParameters) any { return p }}
	requireChanged(t, must.Get(a.InTurn(ctx, a.nodes, restart))...)
	u := holder.Unsealer{Holder: h, Only: a.nodes}
	targets := must.Get(u.Plan(ctx))
	u.Give(ctx, targets)
	if got := targets[0]; got.Err != nil || got.Seal.Sealed || got.Recipient.Machine.TPM == "" || got.Recipient.First {
		t.Fatalf("got %+v, want an unsealed server with the TPM of the rekey", got)
	}
	requireUndisturbed(t, c.Node("node-1"), "vault")

	found := &secrets{}
	for _, e := range must.Get(h.Folder.List()) {
		found.add(string(must.Get(h.Open(e))))
	}
	must.NoError(t, c.PowerOff(ctx, "node-1"))
	found.in(t, "the console", []byte(console()))
	found.onDisk(t, "node-1", member.Disk())
}
