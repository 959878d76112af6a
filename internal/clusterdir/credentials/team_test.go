package credentials

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// team is a directory with the admins alice and bob, the holder carol and the reader ci. dave is a stranger.
type team struct {
	t    *testing.T
	dir  clusterdir.Directory
	home string
}

var privateKeys = sync.OnceValue(func() map[string]*age.X25519Identity {
	all := map[string]*age.X25519Identity{}
	for _, name := range []string{"alice", "bob", "carol", "ci", "dave"} {
		all[name] = must.Get(agekey.Generate())
	}
	return all
})

func publicKey(name string) string { return privateKeys()[name].Recipient().String() }

func makeKeys() *keys.Set {
	var people []keys.Person
	for name, role := range map[string]operator.Role{"alice": operator.Admin, "bob": operator.Admin, "carol": operator.Holder, "ci": operator.Reader} {
		people = append(people, keys.Person{Name: name, Role: role, Key: publicKey(name)})
	}
	set := must.Get(keys.Make("prod", people, nil))
	must.Do(set.LimitNodes([]string{prod.Hostname, "192.0.2.0/24"}))
	return set
}

var (
	prod      = clusterdir.Cluster{Name: "prod", Hostname: "vault.example.invalid", AuthMount: "people"}
	usualKeys = sync.OnceValue(makeKeys)
)

func newTeam(t *testing.T, set *keys.Set) *team {
	m := &team{t, clusterdir.Directory(t.TempDir()), t.TempDir()}
	for name, content := range set.Files {
		m.write(name, string(content))
	}
	return m
}

func (m *team) write(name, content string) {
	must.NoError(m.t, os.MkdirAll(filepath.Dir(m.dir.Path(name)), 0o755))
	must.NoError(m.t, os.WriteFile(m.dir.Path(name), []byte(content), 0o644))
}

func (m *team) read(name string) string { return string(must.Get(os.ReadFile(m.dir.Path(name)))) }

func (m *team) remove(name string) { must.NoError(m.t, os.Remove(m.dir.Path(name))) }

func (m *team) open(name string) (*Access, error) {
	file := filepath.Join(m.home, name+".txt")
	must.NoError(m.t, os.WriteFile(file, []byte(privateKeys()[name].String()), 0o600))
	return Open(m.dir, holder.NewIdentity(file, nil))
}

func (m *team) as(name string) *Access {
	a := must.Get(m.open(name))
	a.ContextFile = filepath.Join(m.home, "contexts.yaml")
	return a
}

func (m *team) plan(name string) []clusterdir.Step {
	return must.Get(keys.Plan(&clusterdir.Run{Dir: m.dir, Access: m.as(name)}))
}

// apply plans again after each step, as after an interruption.
func (m *team) apply(titles ...string) {
	m.t.Helper()
	for i, title := range titles {
		steps := m.plan("alice")
		if len(steps) != len(titles)-i || !strings.Contains(steps[0].Title, title) {
			m.t.Fatalf("got %v, want %q", steps, titles[i:])
		}
		must.NoError(m.t, steps[0].Do(m.t.Context()))
	}
	if steps := m.plan("ci"); len(steps) > 0 {
		m.t.Fatalf("%v is still due", steps)
	}
}

// decrypt uses only age itself.
func (m *team) decrypt(name, identities string) (string, error) {
	r, err := age.Decrypt(armor.NewReader(strings.NewReader(m.read(name))), must.Get(age.ParseIdentities(strings.NewReader(identities)))...)
	if err != nil {
		return "", err
	}
	return string(must.Get(io.ReadAll(r))), nil
}

func (m *team) directoryKeyOf(name string) string {
	return must.Get(m.decrypt("keys/admins/"+name+".age", privateKeys()[name].String()))
}

func requireError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
