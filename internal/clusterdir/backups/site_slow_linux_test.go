//go:build slow

package backups

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

const hostname = "vault.example.net"

// site is a directory with one machine, and its admin alice. She and bob hold the shares.
type site struct {
	clusterdir.Provider
	clusterdir.Access
	t                     *testing.T
	run                   *clusterdir.Run
	operators             *operatortest.Site
	product, binary, seal string
	address, contextFile  string
	nodeConfig            string
	backupKey, alice      *age.X25519Identity
	aliceShare            keyshares.Envelope
	bobShare, rootToken   string
	// aroundSave may end a run just before or after it saves its progress.
	aroundSave func(p []byte, saved bool) error

	mu   sync.Mutex
	said strings.Builder
}

func newSite(t *testing.T, seal string) *site {
	s := &site{t: t, seal: seal, operators: operatortest.NewSite(t), product: "vault"}
	if servertest.Variable() == servertest.Products["openbao"] {
		s.product = "openbao"
	}
	s.binary = servertest.Binary(t, servertest.Variable())
	s.backupKey = must.Get(agekey.Generate())
	s.alice = must.Get(agekey.Generate())
	s.useSink(`sink "file" {}`)
	s.run = &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Provider: s, Access: s, Say: s.say, Options: clusterdir.Options{Timeout: 2 * time.Minute}}
	must.NoError(t, os.Mkdir(s.run.Dir.Path(clusterdir.KeysDir), 0o700))
	s.write(clusterdir.BackupKey, []byte(s.backupKey.String()))
	s.write("alice.txt", []byte(s.alice.String()))
	return s
}

func (s *site) useSink(block string) {
	s.nodeConfig = fmt.Sprintf("snapshot {\nrecipients = [%q]\n%s\n}\n", s.backupKey.Recipient(), block)
}

func (s *site) write(name string, content []byte) {
	must.NoError(s.t, os.WriteFile(s.run.Dir.Path(name), content, 0o600))
}

func (s *site) say(sentence string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.t.Log(sentence)
	s.said.WriteString(sentence + "\n")
}

func (s *site) useNewComputer() {
	s.contextFile = s.operators.ContextFile(s.operators.Issue(operator.Admin))
	must.NoError(s.t, nodeclient.Update(s.contextFile, func(f *nodeclient.File) error {
		f.Contexts["test"].ServerName = hostname
		return nil
	}))
	if s.aliceShare.IsShare() {
		must.NoError(s.t, keyshares.Folder(filepath.Join(filepath.Dir(s.contextFile), "shares", "test")).Put(s.aliceShare))
	}
}

func (s *site) Cluster() clusterdir.Cluster {
	return clusterdir.Cluster{Name: "prod", Hostname: hostname, Size: 1, NeedsHolders: s.seal == ""}
}

func (s *site) Locate(context.Context, *clusterdir.Run) (clusterdir.Location, error) {
	return clusterdir.Location{Nodes: []string{s.address}}, nil
}

func (s *site) NodeConfig(context.Context, *clusterdir.Run, clusterdir.Node) ([]byte, error) {
	return []byte(s.nodeConfig), nil
}

func (s *site) Person() (string, operator.Role) { return "alice", operator.Admin }

func (s *site) Identity() *holder.Identity {
	return holder.NewIdentity(s.run.Dir.Path("alice.txt"), nil)
}

func (s *site) Connect(clusterdir.Cluster, clusterdir.Location) (*nodeclient.Session, error) {
	return nodeclient.Open(s.contextFile, "test")
}

func (s *site) ReadSecret(name string) ([]byte, error) { return os.ReadFile(s.run.Dir.Path(name)) }

func (s *site) WriteSecret(name string, content []byte) error {
	if err := s.aroundSave(content, false); err != nil {
		return err
	}
	s.write(name, content)
	return s.aroundSave(content, true)
}

// bootstrap starts a cluster with some secrets.
func (s *site) bootstrap() *machine {
	m := s.startMachine()
	request := map[string]int{"secret_shares": 2, "secret_threshold": 2}
	e := keyshares.Envelope{Cluster: "prod", Kind: keyshares.UnsealKey, What: "share alice", Recipient: s.alice.Recipient().String()}
	if s.seal != "" {
		request = map[string]int{"recovery_shares": 2, "recovery_threshold": 2}
		e.Kind = keyshares.RecoveryKey
	}
	var made struct {
		Keys     []string `json:"keys_base64"`
		Recovery []string `json:"recovery_keys_base64"`
		Root     string   `json:"root_token"`
	}
	m.server.Write(s.t, "sys/init", request, &made)
	e.Storage = must.Get(m.data(s.t.Context(), raftdata.Request{Step: raftdata.ReadKeys})).Keys.Digest
	shares := append(made.Keys, made.Recovery...)
	s.aliceShare = must.Get(e.Encrypt([]byte(shares[0])))
	s.bobShare = shares[1]
	s.rootToken = made.Root
	s.useNewComputer()
	for _, key := range made.Keys {
		m.server.Unseal(s.t, key)
	}
	m.server.Token = made.Root
	m.server.AwaitHealth(s.t, http.StatusOK)
	m.server.Write(s.t, "sys/mounts/kv", map[string]string{"type": "kv"}, nil)
	for i := range 30 {
		m.server.Write(s.t, fmt.Sprint("kv/", i), map[string]string{"is": "kept"}, nil)
	}
	return m
}

func (s *site) view() clusterdir.View { return must.Get(s.run.Observe(s.t.Context())) }

func (s *site) plan() []clusterdir.Step {
	server := func(context.Context, *clusterdir.Run) (string, error) { return s.binary, nil }
	return must.Get(plan(s.t.Context(), s.run, s.view(), server))
}

// restore does what up does with --restore, and returns the number of steps.
func (s *site) restore() (int, error) {
	steps, err := Restore(s.t.Context(), s.run, s.view())
	if err != nil || len(steps) == 0 {
		return 0, err
	}
	s.say(steps[0].Title)
	if err := steps[0].Check(s.t.Context()); err != nil {
		return 1, err
	}
	return 1, steps[0].Do(s.t.Context())
}

func (s *site) requireRefusal(want string) {
	s.t.Helper()
	if _, err := s.restore(); !strings.Contains(hints.Render(err), want) {
		s.t.Fatalf("got %v, want an error with %q", err, want)
	}
}

// inCloud is a site whose user has a login.
type inCloud struct {
	*site
	login []string
}

func (c inCloud) Credentials(context.Context, *clusterdir.Run) ([]string, error) { return c.login, nil }
