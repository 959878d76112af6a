package roles

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func parse(t testing.TB, pems ...[]byte) []*x509.Certificate {
	all, err := certificates.Parse(slices.Concat(pems...))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestStatesCountOnlyCAsThatARoleNeeds(t *testing.T) {
	root, other := certtest.NewCA(t, certtest.Today()), certtest.NewCA(t, certtest.Today())
	first, second := root.Intermediate(certtest.Today()), root.Intermediate(certtest.Today())
	expired := certtest.NewCA(t, certtest.Validity{From: time.Now().AddDate(-1, 0, 0), Until: time.Now().Add(-time.Hour)})
	leaf, _ := second.Issue(certtest.Today(), "vault-1.example.net")
	login := parse(t, first.PEM)
	login[0].Extensions = must.Get(certificates.Escrow{Generation: "second"}.Extensions())
	next := parse(t, other.PEM)
	next[0].Subject.OrganizationalUnit = []string{NoLoginsUnit}
	for name, c := range map[string]struct {
		policy            string
		role, node, chain []*x509.Certificate
		want              int
	}{
		"a second CA":                   {policies.Agent, parse(t, root.PEM), parse(t, root.PEM, other.PEM), nil, 1},
		"the next root of a directory":  {policies.Agent, parse(t, root.PEM), append(next, parse(t, root.PEM)...), nil, 0},
		"a replaced CA":                 {policies.Snapshot, parse(t, root.PEM), parse(t, other.PEM), nil, 1},
		"an expired CA":                 {policies.Agent, parse(t, root.PEM), parse(t, root.PEM, expired.PEM), nil, 0},
		"an intermediate of the root":   {policies.Agent, parse(t, root.PEM), parse(t, root.PEM, first.PEM), nil, 0},
		"the root of the intermediate":  {policies.Agent, parse(t, first.PEM), parse(t, root.PEM, first.PEM), nil, 0},
		"a certificate of its sibling":  {policies.Agent, parse(t, first.PEM), parse(t, root.PEM), parse(t, leaf, second.PEM), 1},
		"a login CA and the next root":  {policies.Agent, login, parse(t, root.PEM, other.PEM), nil, 0},
		"a login CA and another chain":  {policies.Agent, login, parse(t, root.PEM), parse(t, leaf, second.PEM), 1},
		"people with the cluster's CA":  {policies.Admin, parse(t, root.PEM), parse(t, root.PEM, other.PEM), nil, 1},
		"people with a CA of their own": {policies.Admin, parse(t, other.PEM), parse(t, root.PEM), parse(t, leaf, second.PEM), 0},
	} {
		all := Roles{Ours: []Role{{Name: "role", Policies: []string{c.policy}, CAs: c.role}}}
		if got := all.States(c.node, c.chain, time.Now())[0]; got.Missing != c.want || !got.Expires.Equal(c.role[0].NotAfter) {
			t.Errorf("%s: got %+v, want %d missing", name, got, c.want)
		}
	}
}

// answering is a server that has n roles, and gives the same response for each.
func answering(n int, role []byte) API {
	var names []string
	for i := range n {
		names = append(names, fmt.Sprint("role-", i))
	}
	list, _ := json.Marshal(map[string]any{"data": map[string]any{"keys": names}}) // strings can always be encoded
	return func(_ context.Context, _, path string, _, out any) error {
		if strings.HasSuffix(path, "?list=true") {
			return json.Unmarshal(list, out)
		}
		return json.Unmarshal(role, out)
	}
}

func agentRole(ca []byte) []byte {
	return fmt.Appendf(nil, `{"data":{"certificate":%q,"token_policies":[%q]}}`, ca, policies.Agent)
}

func FuzzRead(f *testing.F) {
	ca := certtest.NewCA(f, certtest.Today())
	cas := parse(f, certtest.NewCA(f, certtest.Today()).PEM)
	f.Add(agentRole(ca.PEM))
	f.Add(agentRole(nil))
	f.Fuzz(func(t *testing.T, response []byte) {
		all, err := Read(t.Context(), answering(2, response), "cert")
		if err != nil {
			return
		}
		if states := all.States(cas, nil, time.Now()); len(states)+len(all.Others) != 2 {
			t.Errorf("two roles have become %v and %v", states, all.Others)
		}
		if plan, err := all.Distrust(cas, nil, nil, time.Now()); err == nil && len(plan.Changes) > 0 {
			t.Errorf("a CA that no role has is removed: %v", plan.Changes)
		}
	})
}

// A cluster usually has five roles.
func BenchmarkRead(b *testing.B) {
	api := answering(50, agentRole(certtest.NewCA(b, certtest.Today()).PEM))
	for b.Loop() {
		if _, err := Read(b.Context(), api, "cert"); err != nil {
			b.Fatal(err)
		}
	}
}
