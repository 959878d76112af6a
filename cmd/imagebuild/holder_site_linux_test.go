package main

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/nodestatus"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// holderSite is one real server behind the real operations for key holders. Two of alice, bob and carol unseal it.
type holderSite struct {
	t                       *testing.T
	binary                  string
	config                  servertest.Config
	server                  *servertest.Server
	rootToken               string
	operators               *operatortest.Site
	api                     *operatortest.Node
	alice, bob, carol, dave *person
	admin                   *person
	glass                   string   // the file with a break-glass certificate
	first                   []string // the first shares

	mu          sync.Mutex // guards the following
	custody     shareapi.Node
	status      operator.NodeStatus
	listsShares bool // in its status
	held        bool // the node has recorded a seal on purpose
	session     *cluster.Session
	backups     *node.Snapshot
	printed     strings.Builder
}

// person has a computer of their own.
type person struct {
	site                   *holderSite
	name, keyFile, context string
	key                    *age.X25519Identity
}

// newHolderSite takes the variable that names the server's program, and the stanza of a seal or "".
func newHolderSite(t *testing.T, variable, seal string) *holderSite {
	s := &holderSite{t: t, binary: servertest.Binary(t, variable), operators: operatortest.NewSite(t)}
	s.config = servertest.Config{CA: s.operators.Cluster.PEM, Extra: seal, Storage: "performance_multiplier = 1"}
	s.config.Cert, s.config.Key = s.operators.Cluster.Issue(certtest.Today(), "127.0.0.1")
	s.custody = shareapi.Node{Root: t.TempDir(), Product: "vault", Joiner: s.joiner}
	if variable == servertest.Products["openbao"] {
		s.custody.Product = "openbao"
		s.config.Listener = "disable_unauthed_generate_root_endpoints = false"
	}
	s.start()
	data := s.config.Data
	s.custody.Data = func(_ context.Context, q raftdata.Request) (raftdata.State, error) {
		return raftdata.Directory{Path: data, Now: time.Now}.Do(q)
	}
	handlers := worker.Handlers{operator.Status: s.report}
	for name := range s.custody.Handlers() {
		handlers[name] = s.serve
	}
	s.api = s.operators.Start("first", handlers)
	s.api.Endorse(s.config.Cert, s.config.Key)
	s.admin = s.newPerson("admin", operator.Admin)
	s.alice = s.newPerson("alice", operator.Holder)
	s.bob = s.newPerson("bob", operator.Holder)
	s.carol = s.newPerson("carol", operator.Holder)
	s.dave = s.newPerson("dave", operator.Holder)
	s.initialise(seal == "")
	s.addLogins()
	t.Cleanup(s.requireNoShareInTheClear)
	return s
}

func (s *holderSite) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

func (s *holderSite) serve(ctx context.Context, call *worker.Call) (any, error) {
	s.mu.Lock()
	n := s.custody
	s.mu.Unlock()
	return n.Handlers()[call.Operation](ctx, call)
}

func (s *holderSite) joiner() (*cluster.Joiner, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := node.Identity{NodeID: "first", ClusterName: s.status.Cluster, CA: string(s.config.CA), Snapshot: s.backups}
	return cluster.New(cluster.Options{Identity: id, Local: s.status.APIAddr, Session: s.session, Log: slog.New(slog.DiscardHandler)}), nil
}

func (s *holderSite) report(ctx context.Context, call *worker.Call) (any, error) {
	state := string(must.Get(s.joiner()).LocalState(ctx).Condition)
	s.mu.Lock()
	defer s.mu.Unlock()
	status := s.status
	status.Node = call.Node
	status.Image.FeatureLevel = feature.Current
	if s.listsShares {
		status.Shares = must.Get(nodestatus.ReadShares(s.custody.Root))
	}
	status.Server.State = strings.Replace(state, string(cluster.AwaitsKeys), operator.ServerSealed, 1)
	status.Server.Held = s.held
	return status, nil
}

func (s *holderSite) start() {
	s.config.Write(s.t) // It chooses the addresses.
	s.change(func() {
		s.status = operator.NodeStatus{Cluster: "prod", APIAddr: s.config.URL(), GateOpen: true, Gate: &operator.Verification{Time: time.Now()}}
	})
	s.server = servertest.Start(s.t, s.binary, &s.config)
	s.server.Token = s.rootToken
}

func (s *holderSite) cutPower() {
	s.server.Stop(os.Kill)
	must.NoError(s.t, os.RemoveAll(filepath.Join(s.custody.Root, "run")))
	s.start()
}

func (s *holderSite) initialise(shamir bool) {
	request := map[string]int{"recovery_shares": 3, "recovery_threshold": 2}
	e := keyshares.Envelope{Cluster: "prod", Node: "first", Kind: keyshares.RecoveryKey, Threshold: 2, Made: time.Now().Add(-time.Hour)}
	if shamir {
		request = map[string]int{"secret_shares": 3, "secret_threshold": 2}
		e.Kind = keyshares.UnsealKey
	}
	var made struct {
		Keys     []string `json:"keys_base64"`
		Recovery []string `json:"recovery_keys_base64"`
		Root     string   `json:"root_token"`
	}
	s.server.Write(s.t, "sys/init", request, &made)
	s.first = append(made.Keys, made.Recovery...)
	s.rootToken = made.Root
	s.server.Token = made.Root
	e.Storage = must.Get(s.custody.Data(s.t.Context(), raftdata.Request{Step: raftdata.ReadKeys})).Keys.Digest
	for _, p := range []*person{s.alice, s.bob, s.carol} {
		e.Holders = append(e.Holders, keyshares.Holder{Name: p.name, Key: p.key.Recipient().String()})
	}
	for i, h := range e.Holders {
		e.What = "share " + h.Name
		e.Recipient = h.Key
		must.NoError(s.t, keyshares.Kept(s.custody.Root).Put(must.Get(e.Encrypt([]byte(s.first[i])))))
	}
	for _, key := range made.Keys {
		s.server.Unseal(s.t, key)
	}
	s.server.AwaitHealth(s.t, http.StatusOK)
}

// addLogins gives the agent and the admin exactly the policies of a bootstrap.
func (s *holderSite) addLogins() {
	for _, p := range policies.For("cert") {
		s.server.Write(s.t, "sys/policies/acl/"+p.Name, map[string]string{"policy": p.Text}, nil)
	}
	s.server.Write(s.t, "auth/token/create", map[string]any{"id": "agent", "policies": []string{policies.Agent}}, nil)
	s.change(func() {
		s.session = cluster.NewSession(reference.NewSecret([]byte("agent")), func() *node.Auth { return nil }, nil)
	})
	s.server.Write(s.t, "sys/auth/cert", map[string]string{"type": "cert"}, nil)
	s.server.Write(s.t, "auth/cert/certs/admins", map[string]string{"certificate": string(s.config.CA), "token_policies": policies.Admin}, nil)
	s.server.Write(s.t, "auth/cert/certs/break-glass", map[string]string{"certificate": string(s.config.CA), "token_policies": policies.BreakGlass}, nil)
	certificate, key := s.operators.Cluster.Issue(certtest.Today(), "admin.glass.example.net")
	s.glass = writeTemporary(s.t, "glass.pem", string(certificate)+string(key))
}

func (s *holderSite) newPerson(name string, role operator.Role) *person {
	p := &person{site: s, name: name, key: must.Get(agekey.Generate())}
	p.keyFile = writeTemporary(s.t, name+".txt", p.key.String())
	p.context = s.operators.ContextFile(s.operators.Issue(role))
	return p
}

// expect runs a command, and requires its exit status and parts of its output.
func (p *person) expect(code int, line string, parts ...string) (stdout string) {
	p.site.t.Helper()
	got, stdout, stderr := cli(p.arguments(line)...)
	p.site.t.Logf("%s$ imagebuild %s\n%s%s", p.name, line, stdout, stderr)
	p.site.printed.WriteString(stdout + stderr)
	if got != code {
		p.site.t.Fatalf("the exit status is %d, want %d", got, code)
	}
	for _, part := range parts {
		if !strings.Contains(stdout+stderr, part) {
			p.site.t.Fatalf("the output lacks %q", part)
		}
	}
	return stdout
}

func (p *person) arguments(line string) []string {
	arguments := append(strings.Fields(line), "--context-file", p.context)
	c, _, _ := newRootCommand().Find(arguments)
	if c.Flag("identity") != nil && !strings.Contains(line, "--identity") {
		arguments = append(arguments, "--identity", p.keyFile)
	}
	if c.Flag("yes") != nil {
		arguments = append(arguments, "--yes")
	}
	return arguments
}

func (p *person) does(line string, parts ...string) string {
	p.site.t.Helper()
	return p.expect(exitOK, line, parts...)
}

func (p *person) cannot(line string, parts ...string) {
	p.site.t.Helper()
	p.expect(exitFailure, line, parts...)
}

func (p *person) named() string { return p.name + "=" + p.key.Recipient().String() }

func (p *person) envelopes() []keyshares.Envelope {
	return must.Get(keyshares.Folder(filepath.Join(filepath.Dir(p.context), "shares", "test")).List())
}

func (s *holderSite) fetchAll() {
	for _, p := range []*person{s.alice, s.bob, s.carol} {
		p.does("shares fetch", "Saved the share of "+p.name)
	}
}

// withoutCarol is the command that replaces carol by dave.
func (s *holderSite) withoutCarol() string {
	return "rekey start --threshold 2 --login " + s.glass + " --holder " + s.alice.named() + " --holder " + s.bob.named() + " --holder " + s.dave.named()
}

func (s *holderSite) unsealWith(one, other *person) {
	s.t.Helper()
	one.does("unseal", "1 of 2")
	other.does("unseal", "unsealed")
	s.server.AwaitHealth(s.t, http.StatusOK)
}

func (s *holderSite) unsealing() keyshares.Unsealing {
	return must.Get(keyshares.ReadUnsealing(s.t.Context(), must.Get(s.joiner()).Server()))
}

func (s *holderSite) requireKept(count int) {
	s.t.Helper()
	if kept := must.Get(keyshares.Kept(s.custody.Root).List()); len(kept) != count {
		s.t.Fatalf("the node keeps %v, want %d secrets", kept, count)
	}
}

// crashAt has the node's operation fail at the nth point from now on. The result reports whether it has.
func (s *holderSite) crashAt(n int) (crashed func() bool) {
	s.change(func() {
		s.custody.Reached = func(point string) (err error) {
			s.change(func() {
				n--
				if n == 0 {
					err = errors.New("crashed after: " + point)
				}
			})
			return err
		}
	})
	return func() (has bool) {
		s.change(func() { has = n <= 0 })
		return has
	}
}

// requireNoShareInTheClear searches all output, the node's log, and the files of the node and of the people.
func (s *holderSite) requireNoShareInTheClear() {
	everything := s.printed.String() + s.api.Log()
	directories := []string{s.custody.Root}
	shares := s.first
	for _, p := range []*person{s.alice, s.bob, s.carol, s.dave} {
		directories = append(directories, filepath.Dir(p.context))
		for _, e := range p.envelopes() {
			if secret, err := e.Decrypt([]age.Identity{p.key}); err == nil && e.IsShare() {
				shares = append(shares, string(secret))
			}
		}
	}
	for _, directory := range directories {
		must.NoError(s.t, filepath.WalkDir(directory, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				everything += string(must.Get(os.ReadFile(path)))
			}
			return err
		}))
	}
	for _, share := range shares {
		inHex := hex.EncodeToString(must.Get(base64.StdEncoding.DecodeString(share)))
		for _, form := range []string{share, inHex, base64.StdEncoding.EncodeToString([]byte(share))} {
			if strings.Contains(everything, form[:20]) {
				s.t.Errorf("a share appears in the clear, as %s", form)
			}
		}
	}
}
