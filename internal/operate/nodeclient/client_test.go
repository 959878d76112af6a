package nodeclient_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

func edit(t *testing.T, path string, change func(*nodeclient.Context)) {
	t.Helper()
	if err := nodeclient.Update(path, func(f *nodeclient.File) error { change(f.Contexts["test"]); return nil }); err != nil {
		t.Fatal(err)
	}
}

// greet runs one command against a node, and returns its notices.
func greet(t *testing.T, path, address string, acceptExpired bool) (notices string, err error) {
	s := must.Get(nodeclient.Open(path, "test"))
	defer s.Close()
	s.AcceptExpired, s.Notice = acceptExpired, func(sentence string) { notices += sentence + "\n" }
	_, err = must.Get(s.Nodes(address))[0].Hello(t.Context())
	return notices, err
}

var expired = certtest.Validity{From: time.Now().Add(-23 * time.Hour), Until: time.Now().Add(-time.Hour)}

func TestKnownKeyReplacesAnUnusableCertificate(t *testing.T) {
	site := operatortest.NewSite(t)
	n := site.Start("node-1", nil)
	known := site.ContextFile(site.Issue(operator.Reader))
	if notices, err := greet(t, known, n.Address, false); err != nil || notices != "" {
		t.Fatalf("got %q, %v", notices, err)
	}
	for reason, spoil := range map[string]func(){
		"has expired":        func() { n.Endorse(site.Cluster.Issue(expired, "127.0.0.1")) },
		"not 127.0.0.1":      func() { n.Endorse(site.Cluster.Issue(certtest.Today(), "192.0.2.1")) },
		"unknown authority":  func() { n.Endorse(certtest.NewCA(t, certtest.Today()).Issue(certtest.Today(), "127.0.0.1")) },
		"has no certificate": func() { n.Endorse(nil, nil) },
	} {
		spoil()
		if notices, err := greet(t, known, n.Address, false); err != nil || !strings.Contains(notices, reason) {
			t.Errorf("%s: with the key: got %q, %v", reason, notices, err)
		}
		fresh := site.ContextFile(site.Issue(operator.Reader))
		if _, err := greet(t, fresh, n.Address, false); err == nil || !strings.Contains(hints.Render(err), reason) {
			t.Errorf("%s: without the key: got %v", reason, err)
		}
		if notices, err := greet(t, fresh, n.Address, true); (err == nil && notices != "") != (reason == "has expired") {
			t.Errorf("%s: accepting expired certificates: got %q, %v", reason, notices, err)
		}
		_, chain, _ := nodekey.Bundle(n.Key, nil)
		edit(t, fresh, func(c *nodeclient.Context) { _ = c.Trust(n.Address, strings.ToUpper(nodekey.Fingerprint(chain[0]))) })
		if _, err := greet(t, fresh, n.Address, false); err != nil {
			t.Errorf("%s: with the console's fingerprint: got %v", reason, err)
		}
	}
}

func TestCopiedCertificateDoesNotEndorseAnotherKey(t *testing.T) {
	site := operatortest.NewSite(t)
	n := site.Start("node-1", nil)
	public, _ := site.Cluster.Issue(certtest.Today(), "127.0.0.1")
	own, _, _ := nodekey.Bundle(n.Key, nil)
	if err := os.WriteFile(filepath.Join(n.Directory, node.OperatorIdentityFile), append(own, public...), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := greet(t, site.ContextFile(site.Issue(operator.Reader)), n.Address, true)
	if err == nil || !strings.Contains(err.Error(), "does not endorse") {
		t.Errorf("got %v", err)
	}
}

func TestReplacedNodeNeedsACertificateAndDisplacesTheOldKey(t *testing.T) {
	site := operatortest.NewSite(t)
	n := site.Start("node-1", nil)
	path, old := site.ContextFile(site.Issue(operator.Reader)), n.Key
	must.Get(greet(t, path, n.Address, false))
	n.Key = must.Get(nodekey.New())
	n.Endorse(nil, nil)
	if _, err := greet(t, path, n.Address, false); err == nil || !strings.Contains(hints.Render(err), "had before") {
		t.Errorf("without a certificate: got %v", err)
	}
	n.Endorse(site.Cluster.Issue(certtest.Today(), "127.0.0.1"))
	if notices, err := greet(t, path, n.Address, false); err != nil || !strings.Contains(notices, "another key") {
		t.Errorf("with a certificate: got %q, %v", notices, err)
	}
	n.Key = old
	n.Endorse(nil, nil)
	if _, err := greet(t, path, n.Address, false); err == nil {
		t.Error("the key of the replaced node is still trusted")
	}
}

func TestNodesAreRecognizedAtOtherAddresses(t *testing.T) {
	site := operatortest.NewSite(t)
	a, b := site.Start("node-a", nil), site.Start("node-b", nil)
	path := site.ContextFile(site.Issue(operator.Reader))
	greetBoth := func(when string) {
		for _, n := range site.Nodes {
			if _, err := greet(t, path, n.Address, false); err != nil {
				t.Fatalf("%s: %v", when, err)
			}
			n.Endorse(nil, nil)
			n.Stop()
		}
	}
	greetBoth("at first")
	a.Address, b.Address = b.Address, a.Address
	a.Restart()
	b.Restart()
	greetBoth("after a swap")
	a.Address = porttest.Address(t, "127.0.0.2")
	b.Address = porttest.Address(t, "127.0.0.3")
	a.Restart()
	b.Restart()
	moved := nodeclient.Edit{Addresses: []string{a.Address, b.Address}, Has: func(flag string) bool { return flag == "node" }}
	if err := nodeclient.Save(path, "test", false, moved); err != nil {
		t.Fatal(err)
	}
	greetBoth("after a move")
	if c := must.Get(nodeclient.Load(path)).Contexts["test"]; len(c.Nodes) != 2 || len(c.Moved) != 0 || must.Get(c.Find("node-b")) != b.Address {
		t.Errorf("got %+v and %v", c.Nodes, c.Moved)
	}
}

func TestMembersAreFoundKeptAndDropped(t *testing.T) {
	var members atomic.Pointer[operator.Members]
	handlers := worker.Handlers{operator.Status: func(_ context.Context, c *worker.Call) (any, error) {
		return operator.NodeStatus{Node: c.Node, Image: operator.Image{FeatureLevel: feature.Current},
			Members: members.Load()}, nil
	}}
	site := operatortest.NewSite(t)
	a := site.Start("a", handlers)
	path := site.ContextFile(site.Issue(operator.Reader))
	b, c := site.Start("b", handlers), site.Start("c", handlers)
	all := []operator.Member{{NodeID: "a", Host: "other-name.invalid"}, {NodeID: "b", Host: b.Address},
		{NodeID: "c", Host: c.Address}, {NodeID: "d", Host: "not an address"}}
	expect := func(when string, list *operator.Members, want string) {
		t.Helper()
		members.Store(list)
		s := must.Get(nodeclient.Open(path, "test"))
		defer s.Close()
		got := ""
		for _, o := range must.Get(s.Members(t.Context())) {
			if got += o.Result.NodeID; o.Err != nil {
				got += "!"
			}
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
	expect("from one node", &operator.Members{Current: true, List: all}, "abc")
	a.Stop()
	c.Stop()
	expect("without a leader", nil, "!b!")
	expect("with an old list", &operator.Members{List: all[:2]}, "!b!")
	expect("after c has left", &operator.Members{Current: true, List: all[1:2]}, "!b")
}

func TestAddresses(t *testing.T) {
	for given, want := range map[string]string{
		"Vault-1.example.net": "vault-1.example.net:9811", "10.0.0.1:443": "10.0.0.1:443",
		"2001:DB8:0::1": "[2001:db8::1]:9811", "[2001:db8::1]": "[2001:db8::1]:9811", "[2001:db8::1]:1": "[2001:db8::1]:1",
		"": "", "https://vault-1": "", "vault-1:0": "", "vault-1:65536": "", "a@b": "", "a/b": "", "vault-1:": "",
	} {
		if got, err := new(nodeclient.Context).Address(given); got != want || (err == nil) == (want == "") {
			t.Errorf("%q: got %q, %v", given, got, err)
		}
	}
}

func FuzzContextFile(f *testing.F) {
	f.Add([]byte("current: a\ncontexts:\n  a:\n    certificate: a.pem\n    nodes: [{address: '::1'}]\n"))
	f.Add([]byte("contexts: {a: null}"))
	f.Add([]byte("contexts: {a: {prot: 1}}"))
	f.Fuzz(func(t *testing.T, content []byte) {
		path := filepath.Join(t.TempDir(), "contexts.yaml")
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if nodeclient.Update(path, func(*nodeclient.File) error { return nil }) == nil {
			must.Get(nodeclient.Load(path))
		} else if !slices.Equal(must.Get(os.ReadFile(path)), content) {
			t.Fatal("a file with a mistake was changed")
		}
	})
}
