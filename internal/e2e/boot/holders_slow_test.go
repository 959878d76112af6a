//go:build boot && slow

package boot

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/must"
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

// keyHolders are the two people of [sharesOnTheNode].
type keyHolders struct{ alice, bob *age.X25519Identity }

func newKeyHolders() keyHolders {
	return keyHolders{must.Get(agekey.Generate()), must.Get(agekey.Generate())}
}

func (k keyHolders) bootstrapBlock() string {
	return fmt.Sprintf(sharesOnTheNode, k.alice.Recipient(), k.bob.Recipient())
}

// rekeyAndUnseal fetches the shares from a new cluster, replaces them, restarts the server, and unseals it after an
// attestation against the image in a directory. One person has both keys here. It returns all that the holders have fetched.
func (k keyHolders) rekeyAndUnseal(t *testing.T, s site, dir string) secrets {
	ctx := t.Context()
	a := s.newAdmin(t)
	if status := a.status(t); len(status.Problems) > 0 {
		t.Errorf("the status has these problems: %q", status.Problems)
	}
	keys := filepath.Join(t.TempDir(), "keys.txt")
	must.NoError(t, os.WriteFile(keys, fmt.Appendf(nil, "%s\n%s\n", k.alice, k.bob), 0o600))
	h := holder.New(a.session, holder.NewIdentity(keys, nil), func(sentence string) { t.Log(sentence) })
	h.Images = append(h.Images, measurementsOf(dir))

	saved := must.Get(h.Fetch(ctx, must.Get(holder.Outstanding(ctx, a.nodes))))
	if len(saved) != 3 || saved[0].Storage == "" {
		t.Fatalf("fetched %v, want two shares that identify their storage, and a token", saved)
	}
	m := must.Get(h.Connect(ctx, keyshares.Rekey))
	// From Vault 2.0 on, the start requires a break-glass login. The holders need none, because the agent has its own.
	glass := must.Get(s.authority.Issue("alice.glass.lab"))
	logout := must.Get(m.Login(ctx, must.Get(tls.X509KeyPair(glass.Cert, glass.Key))))
	must.NoError(t, m.Start(ctx, m.Present()))
	logout()
	m.Token = nil
	must.NoError(t, m.Approve(ctx))
	if m.Running.Stage != keyshares.Finished {
		t.Fatalf("the rekey is at %+v", m.Running)
	}

	a.turn(t, operator.Restart, func(p messages.StopParameters) any { return p })
	u := holder.Unsealer{Holder: h, Only: a.nodes}
	targets := must.Get(u.Plan(ctx))
	u.Give(ctx, targets)
	if got := targets[0]; got.Err != nil || got.Seal.Sealed || got.Recipient.Machine.TPM == "" || got.Recipient.First {
		t.Fatalf("got %+v, want an unsealed server with the TPM of the rekey", got)
	}

	var fetched secrets
	for _, envelope := range must.Get(h.Folder.List()) {
		fetched.add(string(must.Get(h.Open(envelope))))
	}
	return fetched
}
