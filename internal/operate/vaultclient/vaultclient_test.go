package vaultclient

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	nodeName  = "vault-1.nodes.example.net"
	adminName = "ann.people.example.net"
)

// server is a real server that nobody has bootstrapped. Its certificate is of the CA old.
type server struct {
	*Cluster
	t           *testing.T
	old, people *certtest.CA
	address     string
}

func parse(pem []byte) []*x509.Certificate { return must.Get(certificates.Parse(pem)) }

func start(t *testing.T, variable string) *server {
	binary := servertest.Binary(t, variable)
	s := &server{t: t, old: certtest.NewCA(t, certtest.Today()), people: certtest.NewCA(t, certtest.Today())}
	certificate, key := s.old.Issue(certtest.Today(), nodeName, "127.0.0.1")
	started := servertest.Start(t, binary, &servertest.Config{Cert: certificate, Key: key, CA: s.old.PEM, Storage: "performance_multiplier = 1"})
	started.Activate(t)
	s.address = started.URL
	ca := filepath.Join(t.TempDir(), "ca.crt")
	must.NoError(t, os.WriteFile(ca, s.old.PEM, 0o600))
	t.Setenv("VAULT_ADDR", s.address)
	t.Setenv("VAULT_CACERT", ca)
	t.Setenv("VAULT_TOKEN", started.Token)
	s.Cluster = must.Get(must.Get(ReadEnvironment(Needs{})).Cluster())
	return s
}

func (s *server) client(certificate func() (*tls.Certificate, error)) *vault.Client {
	return vault.New(vault.Options{Address: s.address, CAs: certificates.Pool(s.old.PEM), Certificate: certificate, Timeout: time.Minute})
}

// login logs in with a new certificate of a CA.
func (s *server) login(ca *certtest.CA, name, role string) (roles.API, error) {
	pair := must.Get(tls.X509KeyPair(ca.Issue(certtest.Today(), name)))
	client := s.client(func() (*tls.Certificate, error) { return &pair, nil })
	var response struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	err := client.Write(s.t.Context(), "auth/cert/login", nil, map[string]string{"name": role}, &response)
	return roles.Of(client, []byte(response.Auth.Token)), err
}

func (s *server) read() roles.Roles { return must.Get(roles.Read(s.t.Context(), s.API, "cert")) }

func (s *server) write(path string, body map[string]any) {
	must.Do(s.API(s.t.Context(), http.MethodPost, path, body, nil))
}

// apply carries a plan out, and requires that planning again finds nothing to do.
func (s *server) apply(t *testing.T, api roles.API, plan func() (roles.Plan, error)) roles.Plan {
	t.Helper()
	first := must.Get(plan())
	if err := first.Apply(t.Context(), api); err != nil || len(first.Changes) == 0 {
		t.Fatalf("apply %v: %v", first.Changes, err)
	}
	if second := must.Get(plan()); len(second.Changes) > 0 {
		t.Fatalf("a second run would change %v", second.Changes)
	}
	return first
}

func refused(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func (s *server) setup() roles.Setup {
	people := []string{"*.people.example.net"}
	return roles.Setup{Mount: "/cert/", Roles: append(roles.ForNodes(string(s.old.PEM), []string{"*.nodes.example.net"}),
		roles.Wanted{Name: "admins", Policy: policies.Admin, CA: string(s.old.PEM), Names: people},
		roles.Wanted{Name: "break-glass", Policy: policies.BreakGlass, CA: string(s.people.PEM), Names: people})}
}

func TestRolesOfARealCluster(t *testing.T) {
	s := start(t, servertest.Variable())
	ctx, next, now := t.Context(), certtest.NewCA(t, certtest.Today()), time.Now()
	install := func() (roles.Plan, error) { return roles.Install(ctx, s.API, s.setup()) }
	trust := func() (roles.Plan, error) { return s.read().Trust(parse(next.PEM), nil, now) }
	missing := func(api roles.API, cas ...[]byte) (names string) {
		var bundle []byte
		for _, ca := range cas {
			bundle = append(bundle, ca...)
		}
		for _, state := range must.Get(roles.Read(ctx, api, "cert")).States(parse(bundle), nil, now) {
			names += strings.Repeat(state.Role+" ", state.Missing)
		}
		return names
	}

	t.Run("the client outlives its load balancer", outlivesItsLoadBalancer)

	t.Run("an interrupted installation is completed", func(t *testing.T) {
		for left := len(must.Get(install()).Changes); left > 1; left-- {
			plan := must.Get(install())
			if len(plan.Changes) != left {
				t.Fatalf("%v are left, want %d changes", plan.Changes, left)
			}
			plan.Changes = plan.Changes[:1]
			must.Do(plan.Apply(ctx, s.API))
		}
		s.apply(t, s.API, install)
	})
	agent := must.Get(s.login(s.old, nodeName, roles.AgentRole))
	admin := must.Get(s.login(s.old, adminName, "admins"))

	t.Run("an installation takes over no role of somebody else", func(t *testing.T) {
		s.write("auth/cert/certs/shop", map[string]any{"certificate": string(s.old.PEM), "token_policies": "shop"})
		setup := s.setup()
		setup.Roles[0].Name = "Shop"
		_, err := roles.Install(ctx, s.API, setup)
		refused(t, err, "the role shop exists already")
		_, err = roles.Install(ctx, s.API, roles.Setup{Mount: "other"})
		refused(t, err, "a cert auth method at auth/cert")
	})

	t.Run("the agent sees which roles lack its new CA, and cannot add it", func(t *testing.T) {
		if got := missing(agent, s.old.PEM); got != "" {
			t.Errorf("%slack the old CA", got)
		}
		if got, want := missing(agent, s.old.PEM, next.PEM), "admins strongroom-node strongroom-snapshot "; got != want {
			t.Errorf("%slack the new CA, want %s", got, want)
		}
		refused(t, must.Get(trust()).Apply(ctx, agent), "root token")
		refused(t, must.Get(trust()).Apply(ctx, admin), "root token")
		refused(t, agent(ctx, http.MethodPost, "auth/cert/certs/more", map[string]any{"certificate": string(next.PEM)}, nil), "403")
		refused(t, agent(ctx, http.MethodDelete, "auth/cert/certs/admins", nil, nil), "403")
	})

	t.Run("the only CA of a role is not removed", func(t *testing.T) {
		_, err := s.read().Distrust(parse(s.old.PEM), nil, nil, now)
		refused(t, err, "without a valid CA")
	})

	t.Run("a released administrator adds the CA, which changes nothing else", func(t *testing.T) {
		for _, name := range []string{policies.Admin, policies.Agent} {
			s.write("sys/policies/acl/"+name, map[string]any{"policy": string(must.Get(os.ReadFile("../../cluster/bootstrap/testdata/released/" + name + ".hcl")))})
		}
		s.write("auth/cert/certs/admins", map[string]any{"token_bound_cidrs": "127.0.0.0/8", "ocsp_max_retries": 7, "ttl": "7m",
			"allowed_metadata_extensions": "1.2.3", "display_name": "operations"})
		fields := func() map[string]any {
			var role struct{ Data map[string]any }
			must.Do(s.API(ctx, http.MethodGet, "auth/cert/certs/admins", nil, &role))
			delete(role.Data, "certificate")
			return role.Data
		}
		before, stale := fields(), must.Get(trust())
		plan := s.apply(t, admin, trust)
		if after := fields(); !reflect.DeepEqual(before, after) {
			t.Errorf("the role was %v, and is %v", before, after)
		}
		refused(t, stale.Apply(ctx, s.API), "somebody else has changed")
		for _, ca := range []*certtest.CA{s.old, next} {
			must.Get(s.login(ca, nodeName, roles.AgentRole))
			must.Get(s.login(ca, nodeName, roles.SnapshotRole))
			must.Get(s.login(ca, adminName, "admins"))
		}
		for _, role := range []string{"break-glass", "shop"} {
			if _, err := s.login(next, adminName, role); err == nil || !strings.Contains(strings.Join(plan.Notes, " "), role) {
				t.Errorf("%s was opened to the new CA (%v), or is missing from the notes %q", role, err, plan.Notes)
			}
		}
	})

	t.Run("a released administrator updates the policies", func(t *testing.T) {
		_, err := roles.Read(ctx, agent, "cert")
		refused(t, err, "403")
		s.apply(t, admin, func() (roles.Plan, error) { return roles.Install(ctx, admin, roles.Setup{Mount: "cert"}) })
		if got := missing(agent, s.old.PEM, next.PEM); got != "" {
			t.Errorf("%slack a CA", got)
		}
	})

	t.Run("a CA in use is not removed", func(t *testing.T) {
		closed := porttest.Reserve(t)
		_, err := s.read().Distrust(parse(s.old.PEM), nil, must.Get(s.Members(ctx, closed, nil)), now)
		refused(t, err, "still in use by the member 127.0.0.1")
		mine, _ := s.old.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, certtest.Today(), adminName)
		_, err = s.read().Distrust(parse(s.old.PEM), nil, []roles.Subject{{Name: "me.pem", Chain: parse(mine)}}, now)
		refused(t, err, "still in use by me.pem")
		unreachable := *s.Cluster
		unreachable.port = fmt.Sprint(closed)
		_, err = unreachable.Members(ctx, closed, nil)
		refused(t, err, "the member first")
		if rest := must.Get(unreachable.Members(ctx, closed, []string{"first"})); len(rest) > 0 {
			t.Errorf("%v were not skipped", rest)
		}
	})

	t.Run("a CA that nobody uses is removed", func(t *testing.T) {
		s.apply(t, s.API, func() (roles.Plan, error) {
			return s.read().Distrust(parse(next.PEM), nil, must.Get(s.Members(ctx, porttest.Reserve(t), nil)), now)
		})
		must.Get(s.login(s.old, nodeName, roles.AgentRole))
		_, err := s.login(next, nodeName, roles.AgentRole)
		refused(t, err, "HTTP status")
	})

	t.Run("only a valid CA is trusted", func(t *testing.T) {
		leaf, _ := next.Issue(certtest.Today(), nodeName)
		_, err := s.read().Trust(parse(leaf), nil, now)
		refused(t, err, "is not a CA")
		_, err = s.read().Trust(parse(next.PEM), nil, now.AddDate(1, 0, 0))
		refused(t, err, "has expired")
		_, err = s.read().Trust(parse(next.PEM), []string{"shop"}, now)
		refused(t, err, `no role "shop"`)
	})
}
