package remote

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node/nodetest"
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
	old, people *nodetest.CA
	address     string
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func parse(pem []byte) []*x509.Certificate { return must(certificates.Parse(pem)) }

func start(t *testing.T, variable string) *server {
	if os.Getenv(variable) == "" {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: " + variable + " is not set; `make test` sets it")
	}
	s := &server{t: t, old: nodetest.NewCA(t, nodetest.Today()), people: nodetest.NewCA(t, nodetest.Today())}
	dir, port := t.TempDir(), nodetest.FreePort(t, "127.0.0.1")
	s.address = fmt.Sprint("https://127.0.0.1:", port)
	certificate, key := s.old.Issue(nodetest.Today(), nodeName, "127.0.0.1")
	config := fmt.Appendf(nil, `disable_mlock = true
api_addr     = "https://127.0.0.1:%[2]d"
cluster_addr = "https://127.0.0.1:%[3]d"
storage "raft" {
  path                   = "%[1]s"
  node_id                = "first"
  performance_multiplier = 1
}
listener "tcp" {
  address         = "127.0.0.1:%[2]d"
  cluster_address = "127.0.0.1:%[3]d"
  tls_cert_file   = "%[1]s/tls.crt"
  tls_key_file    = "%[1]s/tls.key"
}`, dir, port, nodetest.FreePort(t, "127.0.0.1"))
	for name, content := range map[string][]byte{"tls.crt": certificate, "tls.key": key, "ca.crt": s.old.PEM, "vault.hcl": config} {
		must(0, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	process := exec.CommandContext(t.Context(), os.Getenv(variable), "server", "-config="+dir+"/vault.hcl")
	must(0, process.Start())
	t.Cleanup(func() { _ = process.Wait() }) // it is killed
	var keys struct {
		Keys  []string
		Token string `json:"root_token"`
	}
	client := s.client(nil)
	nodetest.Eventually(t, "the server is initialised", 2*time.Minute, func() error {
		return client.Write(t.Context(), "sys/init", nil, map[string]int{"secret_shares": 1, "secret_threshold": 1}, &keys)
	})
	must(0, client.Write(t.Context(), "sys/unseal", nil, map[string]string{"key": keys.Keys[0]}, nil))
	nodetest.Eventually(t, "the server is active", 2*time.Minute, func() error {
		return client.Read(t.Context(), "sys/mounts", []byte(keys.Token), nil)
	})
	t.Setenv("VAULT_ADDR", s.address)
	t.Setenv("VAULT_CACERT", dir+"/ca.crt")
	t.Setenv("VAULT_TOKEN", keys.Token)
	s.Cluster = must(FromEnvironment())
	return s
}

func (s *server) client(certificate func() (*tls.Certificate, error)) *vault.Client {
	return vault.New(vault.Options{Address: s.address, CAs: certificates.Pool(s.old.PEM), Certificate: certificate, Timeout: time.Minute})
}

// login logs in with a new certificate of a CA.
func (s *server) login(ca *nodetest.CA, name, role string) (roles.API, error) {
	pair := must(tls.X509KeyPair(ca.Issue(nodetest.Today(), name)))
	client := s.client(func() (*tls.Certificate, error) { return &pair, nil })
	var response struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	err := client.Write(s.t.Context(), "auth/cert/login", nil, map[string]string{"name": role}, &response)
	return roles.Of(client, []byte(response.Auth.Token)), err
}

func (s *server) read() roles.Roles { return must(roles.Read(s.t.Context(), s.API, "cert")) }

func (s *server) write(path string, body map[string]any) {
	must(0, s.API(s.t.Context(), http.MethodPost, path, body, nil))
}

// apply carries a plan out, and requires that planning again finds nothing to do.
func (s *server) apply(t *testing.T, api roles.API, plan func() (roles.Plan, error)) roles.Plan {
	t.Helper()
	first := must(plan())
	if err := first.Apply(t.Context(), api); err != nil || len(first.Changes) == 0 {
		t.Fatalf("apply %v: %v", first.Changes, err)
	}
	if second := must(plan()); len(second.Changes) > 0 {
		t.Fatalf("a second run would change %v", second.Changes)
	}
	return first
}

func refused(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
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
	s := start(t, "VAULT_BINARY")
	ctx, next, now := t.Context(), nodetest.NewCA(t, nodetest.Today()), time.Now()
	install := func() (roles.Plan, error) { return roles.Install(ctx, s.API, s.setup()) }
	trust := func() (roles.Plan, error) { return s.read().Trust(parse(next.PEM), nil, now) }
	missing := func(api roles.API, cas ...[]byte) (names string) {
		var bundle []byte
		for _, ca := range cas {
			bundle = append(bundle, ca...)
		}
		for _, state := range must(roles.Read(ctx, api, "cert")).States(parse(bundle), nil, now) {
			names += strings.Repeat(state.Role+" ", state.Missing)
		}
		return names
	}

	t.Run("the client outlives its load balancer", outlivesItsLoadBalancer)

	t.Run("an interrupted installation is completed", func(t *testing.T) {
		for left := len(must(install()).Changes); left > 1; left-- {
			plan := must(install())
			if len(plan.Changes) != left {
				t.Fatalf("%v are left, want %d changes", plan.Changes, left)
			}
			plan.Changes = plan.Changes[:1]
			must(0, plan.Apply(ctx, s.API))
		}
		s.apply(t, s.API, install)
	})
	agent := must(s.login(s.old, nodeName, roles.AgentRole))
	admin := must(s.login(s.old, adminName, "admins"))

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
		refused(t, must(trust()).Apply(ctx, agent), "root token")
		refused(t, must(trust()).Apply(ctx, admin), "root token")
		refused(t, agent(ctx, http.MethodPost, "auth/cert/certs/more", map[string]any{"certificate": string(next.PEM)}, nil), "403")
		refused(t, agent(ctx, http.MethodDelete, "auth/cert/certs/admins", nil, nil), "403")
	})

	t.Run("the only CA of a role is not removed", func(t *testing.T) {
		_, err := s.read().Distrust(parse(s.old.PEM), nil, nil, now)
		refused(t, err, "without a valid CA")
	})

	t.Run("a released administrator adds the CA, which changes nothing else", func(t *testing.T) {
		for _, name := range []string{policies.Admin, policies.Agent} {
			s.write("sys/policies/acl/"+name, map[string]any{"policy": string(must(os.ReadFile("../../cluster/bootstrap/testdata/released/" + name + ".hcl")))})
		}
		s.write("auth/cert/certs/admins", map[string]any{"token_bound_cidrs": "127.0.0.0/8", "ocsp_max_retries": 7, "ttl": "7m",
			"allowed_metadata_extensions": "1.2.3", "display_name": "operations"})
		fields := func() map[string]any {
			var role struct{ Data map[string]any }
			must(0, s.API(ctx, http.MethodGet, "auth/cert/certs/admins", nil, &role))
			delete(role.Data, "certificate")
			return role.Data
		}
		before, stale := fields(), must(trust())
		plan := s.apply(t, admin, trust)
		if after := fields(); !reflect.DeepEqual(before, after) {
			t.Errorf("the role was %v, and is %v", before, after)
		}
		refused(t, stale.Apply(ctx, s.API), "somebody else has changed")
		for _, ca := range []*nodetest.CA{s.old, next} {
			must(s.login(ca, nodeName, roles.AgentRole))
			must(s.login(ca, nodeName, roles.SnapshotRole))
			must(s.login(ca, adminName, "admins"))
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
		closed := nodetest.FreePort(t, "127.0.0.1")
		_, err := s.read().Distrust(parse(s.old.PEM), nil, must(s.Members(ctx, closed, nil)), now)
		refused(t, err, "still in use by the member 127.0.0.1")
		mine, _ := s.old.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, nodetest.Today(), adminName)
		_, err = s.read().Distrust(parse(s.old.PEM), nil, []roles.Holder{{Name: "me.pem", Chain: parse(mine)}}, now)
		refused(t, err, "still in use by me.pem")
		unreachable := *s.Cluster
		unreachable.port = fmt.Sprint(closed)
		_, err = unreachable.Members(ctx, closed, nil)
		refused(t, err, "the member first")
		if rest := must(unreachable.Members(ctx, closed, []string{"first"})); len(rest) > 0 {
			t.Errorf("%v were not skipped", rest)
		}
	})

	t.Run("a CA that nobody uses is removed", func(t *testing.T) {
		s.apply(t, s.API, func() (roles.Plan, error) {
			return s.read().Distrust(parse(next.PEM), nil, must(s.Members(ctx, nodetest.FreePort(t, "127.0.0.1"), nil)), now)
		})
		must(s.login(s.old, nodeName, roles.AgentRole))
		_, err := s.login(next, nodeName, roles.AgentRole)
		refused(t, err, "HTTP status")
	})

	t.Run("only a valid CA is trusted", func(t *testing.T) {
		leaf, _ := next.Issue(nodetest.Today(), nodeName)
		_, err := s.read().Trust(parse(leaf), nil, now)
		refused(t, err, "is not a CA")
		_, err = s.read().Trust(parse(next.PEM), nil, now.AddDate(1, 0, 0))
		refused(t, err, "has expired")
		_, err = s.read().Trust(parse(next.PEM), []string{"shop"}, now)
		refused(t, err, `no role "shop"`)
	})
}
