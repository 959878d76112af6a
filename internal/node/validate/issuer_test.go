package validate_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestBootstrapOfAnIssuerKeepsNodesAndPeopleApart(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, people string
		peopleCA      node.Reference
		want          string
	}{
		"separate domains":        {"*.vault.example", "*.admins.example", "", ""},
		"people among the nodes":  {"*.vault.example", "*.admins.vault.example", "", "could log in as a person"},
		"the load balancer":       {"*.vault.example", "*.lb.example", "", "could log in as a person"},
		"a CA for people":         {"*.vault.example", "*.vault.example", "file:/people.pem", ""},
		"a pattern for no member": {"*.nodes.example", "*.admins.example", "", "could not log in"},
	} {
		config, err := validate.Check("node.hcl", []byte(plain+`operator { clients = ["10.0.0.1"] }
tls {
  issuer "cluster" { names = ["a.vault.example", "vault.lb.example"] }
}`), defaultImage(t))
		must.NoError(t, err)
		id := config.Config.Identity // The bootstrap gets no more than this.
		id.Bootstrap = &node.Bootstrap{Nodes: []string{c.nodes},
			Logins: []node.BootstrapLogin{{Name: "admins", Names: []string{c.people}, CA: c.peopleCA}}}
		got := hints.Render(validate.Node{Config: &node.Config{Identity: id}}.Refuses(validate.Bootstrap))
		if refused := strings.Contains(got, "log in"); refused != (c.want != "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %q", name, got, c.want)
		}
	}
}

func TestNodeWithACertificateFromElsewhereCannotLogInAsAnAdmin(t *testing.T) {
	content := strings.Replace(founderWith(3, ""), "*.admins.example.org", "*.example.net", 1)
	if got := mistakes(t, content, defaultImage(t)); !strings.Contains(got, "could log in as a person") {
		t.Errorf("got %q", got)
	}
}
