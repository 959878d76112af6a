package host_test

import (
	"fmt"
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// withNamespaces is a server with team/, team/dev/, and two that nobody can use.
func withNamespaces() *vault {
	v := unsealed()
	maps.Copy(v.answers, map[string]string{
		"sys/namespaces":          `{"data":{"keys":["team/","locked/","sealed/"]}}`,
		"team/sys/namespaces":     `{"data":{"keys":["dev/"]}}`,
		"team/dev/sys/namespaces": `404 {"errors":[]}`,
		"locked/sys/namespaces":   `503 {"errors":["API access to this namespace has been locked by an administrator - \"locked/\" must be unlocked to gain access."]}`,
		"sealed/sys/namespaces":   `503 {"errors":["namespace is sealed"]}`,

		"team/sys/auth":     `{"data":{"token/":{"type":"ns_token"}}}`,
		"team/dev/sys/auth": `{"data":{"people/":{"type":"userpass","config":{"user_lockout_config":{"user_lockout_disable":true}}}}}`,

		"team/auth/token/accessors":              `{"data":{"keys":["four.x"]}}`,
		"team/auth/token/lookup-accessor four.x": `{"data":{"policies":["root"],"display_name":"x_root"}}`,
		"team/dev/auth/token/accessors":          `404 {"errors":[]}`,
	})
	return v
}

func TestNamespaces(t *testing.T) {
	h := member(t, withNamespaces(), "hvs.agent", nil)()
	methods, err := h.AuthMethods(t.Context())
	want := []host.AuthMethod{{Path: "token/", Type: "token"}, {Path: "userpass/", Type: "userpass", Lockout: &host.Lockout{Disabled: true, Attempts: 3, Seconds: 60}},
		{Path: "team/token/", Type: "ns_token"}, {Path: "team/dev/people/", Type: "userpass", Lockout: &host.Lockout{Disabled: true}}}
	if err != nil || !reflect.DeepEqual(methods, want) {
		t.Errorf("auth methods %+v, %v", methods, err)
	}
	tokens, err := h.Tokens(t.Context())
	if want := (host.Tokens{Count: 3, Roots: []string{"root", "team/x_root"}}); err != nil || !reflect.DeepEqual(tokens, want) {
		t.Errorf("tokens %+v, %v", tokens, err)
	}
}

// A token that may list namespaces, but not read them, leaves the result unknown. One that may not list them is that of an older policy.
func TestNamespacesThatCannotBeRead(t *testing.T) {
	many := make([]string, 500)
	for i := range many {
		many[i] = fmt.Sprintf(`"n%d/"`, i)
	}
	for name, c := range map[string]struct{ path, answer, says string }{
		"older policy":         {"sys/namespaces", `403 {"errors":["permission denied"]}`, ""},
		"community edition":    {"sys/namespaces", `404 {"errors":["enterprise-only feature"]}`, ""},
		"a server's error":     {"sys/namespaces", `500 {"errors":["internal error"]}`, "sys/namespaces: HTTP status 500"},
		"server sealed since":  {"sys/namespaces", `503 {"errors":["Vault is sealed"]}`, "Vault is sealed"},
		"too many":             {"sys/namespaces", `{"data":{"keys":[` + strings.Join(many, ",") + `]}}`, "more than 500 namespaces"},
		"children not allowed": {"team/sys/namespaces", `403 {"errors":["permission denied"]}`, "namespace team/: sys/namespaces: HTTP status 403"},
		"methods not allowed":  {"team/sys/auth", `403 {"errors":["permission denied"]}`, "namespace team/: sys/auth: HTTP status 403"},
	} {
		t.Run(name, func(t *testing.T) {
			v := withNamespaces()
			v.answers[c.path] = c.answer
			methods, err := member(t, v, "hvs.agent", nil)().AuthMethods(t.Context())
			if c.says == "" && (err != nil || len(methods) != 2) {
				t.Errorf("the root namespace alone: %+v, %v", methods, err)
			}
			if c.says != "" && (err == nil || !strings.Contains(hints.Render(err), c.says)) {
				t.Errorf("%+v, %v", methods, err)
			}
		})
	}
}
