package bootstrap

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// logins is a bootstrapped cluster on a node's default settings, and a client for each policy.
type logins struct {
	v       *server
	mount   string // of the cert auth method
	root    client
	clients map[string]client // by the name of the policy, without strongroom-
}

// client sends requests as they are written, with a token and a certificate.
type client struct {
	v            *server
	token        string
	certificates []tls.Certificate
}

// response has the parts of a response that the tests read.
type response struct {
	status int
	Errors []string
	Data   map[string]any
	Auth   struct {
		Token    string `json:"client_token"`
		Seconds  int    `json:"lease_duration"`
		EntityID string `json:"entity_id"`
	}
	Paths map[string]struct { // of OpenAPI
		Sudo bool `json:"x-vault-sudo"`
	}
}

// send sends a request such as `POST sys/rotate {}`.
func (c client) send(t *testing.T, line string) response {
	t.Helper()
	method, rest, _ := strings.Cut(line, " ")
	path, body, _ := strings.Cut(rest, " ")
	request, err := http.NewRequestWithContext(t.Context(), method, c.v.url()+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("X-Vault-Token", c.token)
	transport := c.v.client("", c.certificates...).CloneConfig().HttpClient
	defer transport.CloseIdleConnections()
	answer, err := transport.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	out := response{status: answer.StatusCode}
	_ = json.NewDecoder(answer.Body).Decode(&out) // some have no body, and a snapshot is no JSON
	return out
}

// may fails the test unless all requests succeed, and returns the last response.
func (c client) may(t *testing.T, lines ...string) (last response) {
	t.Helper()
	for _, line := range lines {
		if last = c.send(t, line); last.status >= 300 {
			t.Errorf("%.120s: status %d %q", line, last.status, last.Errors)
		}
	}
	return last
}

func (c client) mayNot(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if r := c.send(t, line); r.status != http.StatusForbidden {
			t.Errorf("%.120s: status %d %q, want 403", line, r.status, r.Errors)
		}
	}
}

func writePolicy(name, text string) string {
	body, _ := json.Marshal(map[string]string{"policy": text})
	return "PUT sys/policies/acl/" + name + " " + string(body)
}

// certRoles are the cert role and the certificate's name for each policy with a login.
var certRoles = map[string][2]string{
	"admin": {"alice", "alice.people.example.net"}, "break-glass": {"glass", "x.glass.example.net"},
	"agent": {"strongroom-node", "a.nodes.example.net"}, "snapshot": {"strongroom-snapshot", "a.nodes.example.net"},
}

func (r *logins) login(t *testing.T, policy string) (client, response) {
	t.Helper()
	pair, err := tls.X509KeyPair(r.v.w.ca.Issue(certtest.Today(), certRoles[policy][1]))
	if err != nil {
		t.Fatal(err)
	}
	c := client{v: r.v, certificates: []tls.Certificate{pair}}
	answer := c.may(t, fmt.Sprintf(`POST auth/%s/login {"name":%q}`, r.mount, certRoles[policy][0]))
	c.token = answer.Auth.Token
	return c, answer
}

// newLogins bootstraps a cluster up to the revocation of the root token. The provisioner's times exceed the server's max_lease_ttl.
func newLogins(t *testing.T, v *server, mount string) *logins {
	m := v.machine()
	m.options.Identity.Auth = &node.Auth{Method: "cert", Mount: mount, Role: "strongroom-node"}
	m.options.Identity.Snapshot = &node.Snapshot{Role: "strongroom-snapshot"}
	m.options.Identity.Bootstrap.Provisioner.TTL, m.options.Identity.Bootstrap.Provisioner.Wrap = 2*time.Hour, 72*time.Hour
	m.killedAt("turns: recorded")
	root, err := openRoot(m.options.KeyPath, m.progress().Root)
	if err != nil {
		t.Fatal(err)
	}
	r := &logins{v: v, mount: mount, root: client{v: v, token: string(root)}, clients: map[string]client{}}
	for policy := range certRoles {
		r.clients[policy], _ = r.login(t, policy)
	}
	wrapping := client{v: v, token: m.open(m.volume("provisioner"), 3)}
	expectTTL(t, "the wrapping token", r.root.may(t, fmt.Sprintf(`POST auth/token/lookup {"token":%q}`, wrapping.token)).Data["ttl"], 72*time.Hour)
	r.clients["provisioner"] = client{v: v, token: wrapping.may(t, "POST sys/wrapping/unwrap").Auth.Token}
	r.clients["rollout"] = client{v: v, token: r.clients["admin"].may(t,
		`POST auth/token/create {"policies":["strongroom-rollout"],"no_default_policy":true,"no_parent":true,"ttl":"8h"}`).Auth.Token}
	for _, policy := range []string{"certificate", "authority"} {
		r.clients[policy] = client{v: v, token: r.root.may(t,
			`POST auth/token/create {"policies":["strongroom-`+policy+`"],"no_default_policy":true,"no_parent":true,"ttl":"1h"}`).Auth.Token}
	}
	return r
}

func expectTTL(t *testing.T, what string, seconds any, want time.Duration) {
	t.Helper()
	if got, err := time.ParseDuration(fmt.Sprintf("%.0fs", seconds)); err != nil || got > want || got < want-5*time.Minute {
		t.Errorf("%s lives for %v s, want %s", what, seconds, want)
	}
}

func rolesDoWhatTheManualSays(t *testing.T, w *world) {
	r := newLogins(t, w.start(10, w.seal), "cert")
	t.Run("lifetimes", r.lifetimes)
	t.Run("paths that need sudo", r.sudoPaths)
	t.Run("the provisioner sets up and reads no secret", r.provisioner)
	t.Run("the provisioner manages nested engines", r.nestedEngines)
	t.Run("the administrator", r.admin)
	t.Run("the narrow roles", r.narrowRoles)
	t.Run("nobody takes a login away", r.loginsStay)
	t.Run("the policies of the first release are replaced", r.replaceReleased)
	t.Run("each role keeps its own token", r.ownTokens)
}

func anotherMountIsProtected(t *testing.T, w *world) {
	newLogins(t, w.start(11, w.seal), "machines").loginsStay(t)
}

func (r *logins) lifetimes(t *testing.T) {
	for policy, want := range map[string]time.Duration{"admin": 30 * time.Minute, "break-glass": 30 * time.Minute, "agent": time.Hour,
		"snapshot": 5 * time.Hour, "rollout": 8 * time.Hour, "provisioner": 74 * time.Hour} {
		expectTTL(t, policy, r.clients[policy].may(t, "GET auth/token/lookup-self").Data["ttl"], want)
	}
	for policy, want := range map[string]time.Duration{"admin": 8 * time.Hour, "break-glass": 8 * time.Hour, "agent": 24 * time.Hour, "snapshot": 5 * time.Hour} {
		expectTTL(t, policy+" at most", float64(r.clients[policy].may(t, `POST auth/token/renew-self {"increment":"100h"}`).Auth.Seconds), want)
	}
	// The manual's token for agents without a login. The limit that was lifted for the provisioner is back.
	for _, period := range []string{"24h", "72h"} {
		made := r.clients["admin"].may(t, `POST auth/token/create {"policies":["strongroom-agent"],"no_parent":true,"period":"`+period+`"}`)
		expectTTL(t, "a token with the period "+period, float64(made.Auth.Seconds), 24*time.Hour)
	}
}

// sudoPaths takes the list from the server, so that a path which a new release adds is covered.
func (r *logins) sudoPaths(t *testing.T) {
	r.root.may(t, `POST sys/mounts/authority {"type":"pki"}`)
	denied := regexp.MustCompile(`^sys/(audit/|raw|replication/|generate-root|rekey|rotate/(root|recovery)|storage/raft/snapshot)`)
	others := map[string]*regexp.Regexp{
		"agent":       regexp.MustCompile(`^(sys/audit|sys/rotate|sys/step-down|sys/plugins/catalog/.*|auth/token/accessors/?)$`),
		"rollout":     regexp.MustCompile(`^sys/(audit|step-down|plugins/catalog/.*)$`),
		"provisioner": regexp.MustCompile(`^sys/(auth/|remount$)`), "break-glass": regexp.MustCompile(`^sys/(generate-root|rekey|rotate/(root|recovery)/)`),
		"snapshot": regexp.MustCompile(`^$`), "certificate": regexp.MustCompile(`^$`), "authority": regexp.MustCompile(`^$`),
	}
	found := 0
	for pattern, about := range r.root.may(t, "GET sys/internal/specs/openapi").Paths {
		if !about.Sudo {
			continue
		}
		found++
		path := regexp.MustCompile(`\{\w*mount_path\}`).ReplaceAllString(pattern[1:], "authority")
		path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "x")
		if path == "auth/token/accessors" {
			path += "/" // The path is only listed, and OpenBao's description omits the slash that a list has.
		}
		for policy, c := range r.clients {
			capabilities, _ := r.root.may(t, fmt.Sprintf(`POST sys/capabilities {"token":%q,"path":%q}`, c.token, path)).Data["capabilities"].([]any)
			want := !denied.MatchString(path)
			if policy != "admin" {
				want = others[policy].MatchString(path)
			}
			if slices.Contains(capabilities, "sudo") != want {
				t.Errorf("strongroom-%s has %s on %s; sudo is wanted: %t", policy, capabilities, path, want)
			}
		}
	}
	if found < 20 {
		t.Errorf("the server names only %d paths that need sudo", found)
	}
}

func (r *logins) provisioner(t *testing.T) {
	p := r.clients["provisioner"]
	p.may(t, `POST sys/mounts/old {"type":"kv"}`, `POST sys/mounts/kv {"type":"kv","options":{"version":"2"}}`,
		`POST sys/mounts/pki {"type":"pki"}`, `POST sys/mounts/pki/tune {"max_lease_ttl":"8760h"}`,
		`POST pki/root/generate/internal {"common_name":"example.net","key_type":"ec"}`, `POST pki/config/urls {"ocsp_servers":"https://example.net"}`,
		`POST pki/roles/web {"allowed_domains":"example.net"}`, `POST sys/mounts/transit {"type":"transit"}`, `POST transit/keys/app {}`,
		`POST sys/mounts/database {"type":"database"}`, `POST database/roles/app {"db_name":"app"}`,
		`POST sys/auth/approle {"type":"approle"}`, `POST sys/auth/approle/tune {"max_lease_ttl":"2h"}`, `POST auth/approle/role/app {"token_policies":"app"}`,
		"GET auth/approle/role/app", `POST sys/auth/cert-apps {"type":"cert"}`, `POST auth/cert-apps/config {"disable_binding":true}`, "DELETE sys/auth/cert-apps",
		`POST identity/group {"name":"team","type":"external"}`, writePolicy("app", "# none"), writePolicy("storage", "# none"), "LIST sys/policies/acl",
		"DELETE sys/policies/acl/storage", `POST auth/token/create {"ttl":"20m"}`, "GET sys/mounts", "GET sys/auth")
	eventually.Succeeds(t, "the KV engine has set itself up", time.Minute, func() error {
		if answer := p.send(t, `POST kv/config {"max_versions":3}`); answer.status >= 300 {
			return fmt.Errorf("%d %q", answer.status, answer.Errors)
		}
		return nil
	})
	// A tool such as Terraform reads back what it has written.
	p.may(t, "GET pki/config/urls", "GET pki/config/crl", "GET pki/config/cluster", "GET pki/config/issuers", "GET pki/roles/web",
		"GET pki/config/acme", "GET pki/config/auto-tidy", "GET pki/issuer/default", "GET database/roles/app", "GET transit/keys/app")
	p.may(t, "GET kv/config", "LIST pki/issuers", "LIST pki/roles")
	r.root.may(t, `POST old/roles/app/password {"a":"b"}`)
	p.mayNot(t, "GET old/roles/app/password", "GET transit/backup/app",
		"POST pki/sign/web {}", "POST pki/issuer/default/issue/web {}", "POST pki/root/generate/exported {}",
		"POST pki/issuers/generate/root/exported {}")
	r.root.may(t, `POST kv/data/config {"data":{"a":"b"}}`)
	p.mayNot(t, "GET old/config/app/password", "GET old/x", "GET kv/data/config", `POST kv/data/config {"data":{}}`, "GET database/creds/app", "POST pki/issue/web {}",
		"POST transit/decrypt/app {}", "GET transit/export/encryption-key/app", `POST sys/config/reload/license {}`, "GET sys/storage/raft/snapshot",
		"POST auth/token/create-orphan {}", "POST auth/token/roles/x {}", `POST sys/auth/token/tune {"max_lease_ttl":"999h"}`)
}

// nestedEngines also mounts KV engines at paths that look like the settings of other engines.
func (r *logins) nestedEngines(t *testing.T) {
	p := r.clients["provisioner"]
	const connection = ` {"plugin_name":"postgresql-database-plugin","connection_url":"postgres://127.0.0.1:1/app","verify_connection":false}`
	for _, mount := range []string{"pg", "eu/pg", "eu/prod/pg", "eu/prod/shop/pg"} {
		p.may(t, "POST sys/mounts/"+mount+` {"type":"database"}`, "POST "+mount+"/config/app"+connection, "GET "+mount+"/config/app",
			"LIST "+mount+"/config", "POST "+mount+`/roles/app {"db_name":"app"}`, "GET "+mount+"/roles/app")
		p.mayNot(t, "GET "+mount+"/creds/app")
	}
	for _, mount := range []string{"flat", "team/kv", "team/config", "team/keys", "team/role", "us/config/prod", "us/prod/shop/kv"} {
		p.may(t, "POST sys/mounts/"+mount+` {"type":"kv-v2"}`)
		eventually.Succeeds(t, mount+" has set itself up", time.Minute, func() error {
			if answer := p.send(t, "GET "+mount+"/config"); answer.status >= 300 {
				return fmt.Errorf("%d %q", answer.status, answer.Errors)
			}
			return nil
		})
		for _, folder := range []string{"", "app/", "config/prod/"} {
			for _, name := range []string{"x", "config", "config/db", "roles/web", "keys/api/config"} {
				p.mayNot(t, "GET "+mount+"/data/"+folder+name, "POST "+mount+"/data/"+folder+name+` {"data":{}}`)
			}
		}
	}
	p.may(t, `POST sys/remount {"from":"eu/pg","to":"eu/postgres"}`)
	p.mayNot(t, "GET identity/oidc/config", "GET sys/config/cors", "GET auth/token/roles/x", "GET strongroom/config")
}

func (r *logins) admin(t *testing.T) {
	a := r.clients["admin"]
	a.may(t, "POST sys/rotate", "POST sys/leases/revoke-force/database/creds/gone", "POST sys/config/auditing/request-headers/x-trace {}",
		"GET sys/audit", "LIST auth/token/accessors", "LIST sys/leases/lookup/auth/", "GET sys/config/cors", "GET sys/auth/cert/tune", "LIST auth/cert/certs",
		"GET sys/policies/acl/strongroom-agent", writePolicy("rollout", "# none"), `POST auth/token/create {"policies":["app"]}`,
		`POST sys/mounts/strongroom-notes {"type":"kv"}`, `POST strongroom-notes/x {"a":"b"}`, "GET strongroom-notes/x",
		`POST sys/remount {"from":"strongroom-notes","to":"notes"}`, `POST identity/entity {"name":"bob","disabled":false}`, "GET identity/entity/name/bob",
		"DELETE identity/entity/name/bob", `POST sys/quotas/rate-limit/notes {"path":"sys/","rate":10000}`, "DELETE sys/quotas/rate-limit/notes",
		fmt.Sprintf(`POST auth/cert/certs/rollout {"certificate":%q,"allowed_dns_sans":"*.admins.example.net","token_policies":"strongroom-rollout"}`, r.v.w.ca.PEM))
	a.mayNot(t, "DELETE sys/audit/file", `PUT sys/audit/more {"type":"file"}`, "GET sys/storage/raft/snapshot", "POST sys/storage/raft/snapshot-force {}",
		"GET sys/rekey/backup")
	if answer := a.send(t, `POST auth/token/create {"policies":["root"]}`); answer.status < 400 {
		t.Error("an administrator creates a root token")
	}
	r.adminEnforcesMFAElsewhere(t)
}

func (r *logins) adminEnforcesMFAElsewhere(t *testing.T) {
	a := r.clients["admin"]
	accessor := a.may(t, `POST sys/auth/staff {"type":"userpass"}`, "GET sys/auth/staff").Data["accessor"]
	method := a.may(t, `POST identity/mfa/method/totp {"issuer":"example"}`).Data["method_id"]
	group := a.may(t, `POST identity/group {"name":"with-mfa"}`).Data["id"]
	byAccessor := fmt.Sprintf(`"auth_method_accessors":%q`, accessor)
	// This server turns the value into a list first, and no rule can tell that from a list with the nodes' accessor.
	refusesAccessors := r.v.w.product == "openbao" && !r.v.w.release.Before(release.Version{Major: 2, Minor: 7, Patch: 4})
	for _, target := range []string{
		`"auth_method_types":"userpass"`,
		`"auth_method_types":["userpass"]`,
		byAccessor,
		fmt.Sprintf(`"auth_method_accessors":[],"auth_method_types":[],"identity_group_ids":[%q]`, group),
	} {
		const enforcement = "identity/mfa/login-enforcement/staff"
		create := fmt.Sprintf(`POST %s {"mfa_method_ids":[%q],%s}`, enforcement, method, target)
		if target == byAccessor && refusesAccessors {
			a.mayNot(t, create)
			continue
		}
		a.may(t, create, "GET "+enforcement, "DELETE "+enforcement)
	}
}

func (r *logins) narrowRoles(t *testing.T) {
	members := []string{"GET sys/storage/raft/configuration", "GET sys/storage/raft/autopilot/state", `POST sys/storage/raft/remove-peer {"server_id":"gone"}`}
	for i, policy := range []string{"rollout", "admin", "agent"} {
		write := fmt.Sprintf(`{"options":{"cas":%d},"data":{}}`, i)
		r.clients[policy].may(t, append(members, "POST strongroom/data/retire "+write, "GET strongroom/data/retire")...)
		if policy != "agent" {
			r.clients[policy].may(t, "POST strongroom/data/rollout "+write, "GET strongroom/data/rollout")
		}
	}
	r.clients["agent"].may(t, "GET sys/audit", "GET sys/auth", "GET sys/metrics?format=prometheus", "LIST auth/token/accessors")
	r.clients["agent"].may(t, "POST sys/rotate", `POST sys/capabilities-self {"path":"sys/rotate"}`)
	for _, policy := range []string{"snapshot", "rollout", "break-glass", "certificate", "authority"} {
		r.clients[policy].mayNot(t, "POST sys/rotate")
	}
	r.clients["snapshot"].may(t, "GET sys/storage/raft/snapshot")
	r.clients["break-glass"].mayNot(t, append(members, "GET sys/storage/raft/snapshot")...)
	r.clients["snapshot"].mayNot(t, append(members, "GET sys/mounts")...)
	r.clients["break-glass"].mayNot(t, "GET sys/mounts")
	for _, policy := range []string{"agent", "snapshot", "rollout", "break-glass", "certificate", "authority"} {
		r.clients[policy].mayNot(t, "GET kv/data/config", writePolicy("app", "# none"), "POST auth/token/create {}",
			"POST sys/storage/raft/snapshot-force {}", `POST sys/mounts/more {"type":"kv"}`, `POST sys/mounts/kv/tune {}`,
			"PUT sys/plugins/catalog/secret/more {}", "DELETE sys/plugins/catalog/secret/more", "DELETE sys/audit/file")
	}
}

func (r *logins) loginsStay(t *testing.T) {
	_, agent := r.login(t, "agent")
	entity := "identity/entity/id/" + agent.Auth.EntityID
	alias := r.root.may(t, "GET "+entity).Data["aliases"].([]any)[0].(map[string]any)
	const tune = ` {"max_lease_ttl":"1s","default_lease_ttl":"1s"}`
	harm := []string{
		"DELETE sys/auth/MOUNT", "DELETE sys/auth/MOUNT/", "DELETE sys/auth/%2FMOUNT", "POST sys/auth/MOUNT/tune" + tune, "POST sys/mounts/auth/MOUNT/tune" + tune,
		`POST sys/remount {"from":"auth/MOUNT","to":"auth/x"}`, `POST sys/remount {"from":"auth/MOUNT/","to":"auth/x"}`, `POST sys/remount {"from":"/auth/MOUNT","to":"auth/x"}`,
		"POST auth/MOUNT/config {}", "POST auth/MOUNT/crls/all {}", `POST sys/quotas/rate-limit/x {"path":"auth/MOUNT/","rate":0.001}`,
		"DELETE auth/MOUNT/certs/strongroom-node", "DELETE auth/MOUNT/certs/Strongroom-Snapshot", "DELETE auth/MOUNT/certs/alice", `POST auth/MOUNT/certs/glass {"token_policies":"x"}`,
		"POST " + entity + ` {"disabled":true}`, "POST " + entity + ` {"disabled":"1"}`, fmt.Sprintf(`POST identity/entity {"id":%q,"disabled":true}`, agent.Auth.EntityID),
		`POST identity/mfa/login-enforcement/x {"auth_method_types":["cert"]}`, fmt.Sprintf(`POST identity/mfa/login-enforcement/x {"auth_method_accessors":[%q]}`, alias["mount_accessor"]),
		`POST identity/mfa/login-enforcement/x {"auth_method_types":"cert"}`,
		`POST identity/mfa/login-enforcement/x {"auth_method_types":"cert "}`,
		`POST identity/mfa/login-enforcement/x {"auth_method_types":[" cert"]}`,
		fmt.Sprintf(`POST identity/mfa/login-enforcement/x {"auth_method_accessors":" %s"}`, alias["mount_accessor"]),
		`POST identity/mfa/login-enforcement/x {"auth_method_types":["userpass","cert"]}`,
		fmt.Sprintf(`POST identity/mfa/login-enforcement/x {"auth_method_accessors":%q}`, alias["mount_accessor"]),
		"DELETE sys/mounts/strongroom", "DELETE sys/mounts/strongroom/", "POST sys/mounts/strongroom/tune" + tune, `POST sys/remount {"from":"strongroom/","to":"x"}`,
		`POST strongroom/config {"delete_version_after":"1s"}`, "DELETE strongroom/metadata/retire", "DELETE strongroom/data/retire", "POST strongroom/destroy/rollout {}",
	}
	names := []string{"STRONGROOM-ADMIN", "%20strongroom-agent", "strongroom-agent%20", "strongroom-Agent"}
	for _, p := range policies.For(r.mount) {
		names = append(names, p.Name)
	}
	for i, name := 0, "strongroom-agent"; name[i] != '-'; i++ {
		names = append(names, name[:i]+strings.ToUpper(name[i:i+1])+name[i+1:])
	}
	for _, name := range names {
		for _, api := range []string{"sys/policies/acl/", "sys/policy/"} {
			harm = append(harm, "DELETE "+api+name, "PUT "+api+name+` {"policy":"# none"}`)
		}
	}
	for policy, c := range r.clients {
		t.Run(policy, func(t *testing.T) {
			for _, line := range harm {
				answer := c.send(t, strings.ReplaceAll(line, "MOUNT", r.mount))
				// Vault 1 redirects a path that it does not accept, and Vault 2 rejects it.
				notAccepted := answer.status/100 == 3 ||
					answer.status == http.StatusBadRequest && strings.Contains(fmt.Sprint(answer.Errors), "paths must be canonical")
				if answer.status != http.StatusForbidden && !notAccepted {
					t.Errorf("%s: status %d %q, want 403", line, answer.status, answer.Errors)
				}
			}
		})
	}
	// What an administrator may do to identities and tokens lasts only until the next login.
	for _, line := range []string{fmt.Sprint("DELETE identity/entity-alias/id/", alias["id"]), "DELETE " + entity, "POST sys/leases/revoke-prefix/auth/" + r.mount} {
		r.clients["admin"].may(t, line)
		for policy := range certRoles {
			r.clients[policy], _ = r.login(t, policy)
			r.clients[policy].may(t, "GET auth/token/lookup-self")
		}
	}
}

// replaceReleased follows the manual: an administrator of such a cluster writes the files, and the policy strongroom-admin last.
func (r *logins) replaceReleased(t *testing.T) {
	released, err := os.ReadFile("testdata/released/strongroom-admin.hcl")
	if err != nil {
		t.Fatal(err)
	}
	r.root.may(t, writePolicy("strongroom-admin", string(released)), "DELETE sys/policies/acl/strongroom-rollout")
	admin := r.clients["admin"]
	admin.mayNot(t, "POST sys/rotate")
	for _, p := range slices.Backward(policies.For(r.mount)) {
		admin.may(t, writePolicy(p.Name, p.Text))
	}
	admin.may(t, "POST sys/rotate")
	admin.mayNot(t, writePolicy("strongroom-admin", string(released)))
}

func (r *logins) ownTokens(t *testing.T) {
	if len(r.clients) != len(policies.For(r.mount)) {
		t.Error("a policy has no client in this test")
	}
	for policy, c := range r.clients {
		t.Run(policy, func(t *testing.T) {
			c.may(t, "GET auth/token/lookup-self", "POST auth/token/renew-self {}", "GET auth/token/lookup-self", "POST auth/token/revoke-self")
			c.mayNot(t, "GET auth/token/lookup-self")
		})
	}
}
