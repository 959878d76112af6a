package host_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	server "github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// documented returns the policy that begins like this in a page of the documentation.
func documented(t *testing.T, page, begin string) string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(text), "```hcl\n"+begin)
	policy, _, closed := strings.Cut(rest, "```")
	if !found || !closed {
		t.Fatalf("docs/%s has no policy that begins with %s", page, begin)
	}
	return begin + policy
}

func TestNamespacesOfOpenBao(t *testing.T) {
	program := servertest.Binary(t, servertest.OpenBao)
	address := servertest.Dev(t, program, servertest.DevOptions{}).URL
	client := server.New(server.Options{Address: address, Timeout: 30 * time.Second})
	write := func(namespace, path string, body map[string]any, out any) {
		t.Helper()
		if err := client.Do(t.Context(), server.Request{Method: "POST", Path: path, Token: []byte("root"), Namespace: namespace, Body: body}, out); err != nil {
			t.Fatalf("%s%s: %v", namespace, path, err)
		}
	}
	write("", "sys/namespaces/team", map[string]any{}, nil)
	write("team/", "sys/namespaces/dev", map[string]any{}, nil)
	write("team/dev/", "sys/auth/people", map[string]any{"type": "userpass"}, nil)
	write("team/dev/", "sys/auth/people/tune", map[string]any{"user_lockout_config": map[string]any{"lockout_disable": true}}, nil)
	write("team/", "auth/token/create-orphan", map[string]any{"policies": []string{"default"}}, nil)
	version, _ := release.Parse(must.Get(client.Health(t.Context())).Version)
	if sealsNamespaces := !version.Before(release.Version{Major: 2, Minor: 6}); sealsNamespaces {
		write("", "sys/namespaces/sealed", map[string]any{"seal": `seal "shamir" { shares = 1 threshold = 1 }`}, nil)
	}
	write("", "sys/namespaces/locked", map[string]any{}, nil)
	write("", "sys/namespaces/api-lock/lock/locked", map[string]any{}, nil)
	others := documented(t, "reference/policies.md", `path "sys/namespaces"`)
	policy := policies.AgentText + others + strings.ReplaceAll(others, `"+/`, `"+/+/`)
	write("", "sys/policies/acl/agent", map[string]any{"policy": policy}, nil)
	var agent struct {
		Auth struct {
			Token string `json:"client_token"`
		} `json:"auth"`
	}
	write("", "auth/token/create-orphan", map[string]any{"policies": []string{"agent"}, "no_default_policy": true}, &agent)

	h, err := host.Live(host.LiveOptions{Root: t.TempDir(), API: host.NewAPI(host.APIOptions{Address: address, Token: secret(agent.Auth.Token)})})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	methods, err := h.AuthMethods(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]*host.Lockout{}
	for _, m := range methods {
		found[m.Path] = m.Lockout
	}
	if l := found["team/dev/people/"]; l == nil || !l.Disabled || len(found) != 4 {
		t.Errorf("auth methods %+v", methods)
	}
	// That of root, the agent's and team's.
	if tokens, err := h.Tokens(t.Context()); err != nil || tokens.Count != 3 || len(tokens.Roots) != 1 {
		t.Errorf("tokens %+v, %v", tokens, err)
	}
}
