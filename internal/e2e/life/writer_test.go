package life

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// writer is an application that writes one new secret after the other, to all nodes in turn.
type writer struct {
	*office
	nodes    []*servertest.Client
	pause    func()
	attempts int

	mu           sync.Mutex
	acknowledged []string
}

type values struct {
	Data map[string]string `json:"data"`
}

// startWriter gives the application a token of its own, which outlasts the admin's.
func (s *story) startWriter(admin *person) *writer {
	w := &writer{office: s.office}
	for i := range s.machines {
		c := servertest.NewClient("https://"+s.address(i)+":8200", []byte(admin.reads("prod/"+clusterdir.ClusterCA)))
		c.TLS.ServerName = "vault.example.net"
		c.HTTP.Timeout = s.patience / 60
		w.nodes = append(w.nodes, c)
	}
	w.useToken(string(must.Get(admin.shell(`printf %s "$VAULT_TOKEN"`).Output())))
	policy := map[string]string{"policy": `path "secret/*" { capabilities = ["create", "read", "list"] }`}
	w.insist(http.MethodPut, "sys/policies/acl/writer", policy, nil)
	var made struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	w.insist(http.MethodPut, "auth/token/create-orphan", map[string]any{"policies": []string{"writer"}, "ttl": "24h"}, &made)
	w.useToken(made.Auth.Token)
	w.resume()
	return w
}

func (w *writer) useToken(token string) {
	for _, c := range w.nodes {
		c.Token = token
	}
}

// insist repeats a request until a node has answered it.
func (w *writer) insist(method, path string, in, out any) {
	w.t.Helper()
	turn := -1
	eventually.Succeeds(w.t, method+" "+path, w.patience, func() error {
		turn++
		return w.nodes[turn%len(w.nodes)].Try(method, path, in, out)
	})
}

func (w *writer) resume() {
	ctx, cancel := context.WithCancel(w.t.Context())
	var writing sync.WaitGroup
	writing.Go(func() {
		// Slower hardware gets fewer writes.
		for range wait.Every(w.patience / 1000).Attempts(ctx) {
			w.writeNext()
		}
	})
	w.pause = func() {
		cancel()
		writing.Wait()
	}
}

func (w *writer) writeNext() {
	w.attempts++
	name := strconv.Itoa(w.attempts)
	node := w.nodes[w.attempts%len(w.nodes)]
	if node.Try(http.MethodPut, "secret/data/written/"+name, values{map[string]string{"name": name}}, nil) != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acknowledged = append(w.acknowledged, name)
}

func (w *writer) written() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acknowledged)
}

// requireService requires that the cluster accepts another write, and lists all earlier ones.
func (w *writer) requireService() {
	earlier := w.written()
	eventually.True(w.t, "another write is acknowledged", w.patience, func() bool { return len(w.written()) > len(earlier) })
	var listed struct{ Data struct{ Keys []string } }
	w.insist("LIST", "secret/metadata/written", nil, &listed)
	lost := slices.DeleteFunc(earlier, func(name string) bool { return slices.Contains(listed.Data.Keys, name) })
	if len(lost) > 0 {
		w.t.Fatalf("these acknowledged writes are lost: %v", lost)
	}
}

// requireValues reads each secret. The writer must have paused.
func (w *writer) requireValues() {
	w.requireValue("first", "password", "example")
	for _, name := range w.written() {
		w.requireValue("written/"+name, "name", name)
	}
	w.say("writer", fmt.Sprintf("%d of %d writes were acknowledged, and all of them can be read", len(w.written()), w.attempts))
}

func (w *writer) requireValue(path, key, want string) {
	var read struct{ Data values }
	w.insist(http.MethodGet, "secret/data/"+path, nil, &read)
	if got := read.Data.Data[key]; got != want {
		w.t.Fatalf("%s contains %q, want %q", path, got, want)
	}
}
