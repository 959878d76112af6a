package lockout

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

// withLoginCA returns the root of a folder after it has got another generation of keys.
func withLoginCA(dir, generation string) *pki.Root {
	secret := sha256.Sum256([]byte(generation))
	login := must.Get(pki.Successor{Name: generation, Secret: secret[:], NotAfter: time.Now().AddDate(1, 0, 0), Levels: 1,
		Escrow: certificates.Escrow{Generation: generation}}.CA())
	login.Succeed(must.Get(pki.OpenRoot(dir)).Signer().All()...)
	must.Do(os.WriteFile(filepath.Join(dir, pki.LoginKeyFile), must.Get(login.File()), 0o600))
	return must.Get(pki.OpenRoot(dir))
}

func TestEarlierKeysLoseEveryRoleAndTheirTokens(t *testing.T) {
	ctx := t.Context()
	dir := t.TempDir()
	root, _, err := pki.CreateRoot(dir, "root", pki.Scope{Domains: []string{"vault.test"}}, time.Now().AddDate(2, 0, 0))
	must.NoError(t, err)
	serverCA := certtest.NewCA(t, certtest.Today())
	config := servertest.Config{CA: serverCA.PEM, Storage: "performance_multiplier = 1"}
	config.Cert, config.Key = serverCA.Issue(certtest.Today(), "127.0.0.1")
	server := servertest.Start(t, servertest.Binary(t, servertest.Variable()), &config)
	server.Activate(t)
	for _, p := range policies.For("cert") {
		server.Write(t, "sys/policies/acl/"+p.Name, map[string]string{"policy": p.Text}, nil)
	}
	server.Write(t, "sys/auth/cert", map[string]string{"type": "cert"}, nil)
	server.Write(t, "sys/mounts/"+node.ClusterPKIMount, map[string]string{"type": "pki"}, nil)
	all := map[string]string{"admins": policies.Admin, "break-glass": policies.BreakGlass, roles.AgentRole: policies.Agent}
	for role, policy := range all {
		server.Write(t, "auth/cert/certs/"+role, map[string]string{"certificate": string(root.Chain(root.Certificate)), "token_policies": policy}, nil)
	}
	logIn := func(with *pki.Root, role string) (*clusterdir.Login, error) {
		pair := must.Get(with.Signer().Issue(pki.Person{Name: role, Logins: []string{"any.test"}}, time.Now(), time.Hour))
		own := must.Get(tls.X509KeyPair(pair.Certificate, pair.Key))
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(serverCA.PEM), Certificates: []tls.Certificate{own}}}
		client, err := vaultclient.Connection{Address: config.URL(), Transport: transport}.Login(ctx, "cert", role, vaultclient.Options{Timeout: time.Minute})
		return &clusterdir.Login{Client: client, Close: func() { client.Logout(ctx) }}, err
	}
	orphan := func(policy string) *clusterdir.Login {
		login := must.Get(logIn(root, "admins"))
		must.NoError(t, login.Client.SwitchToOrphan(ctx, map[string]any{"policies": []string{policy}}))
		return login
	}

	const ownRule = `path "sys/namespaces" { capabilities = ["list"] }`
	earlierRelease := string(must.Get(os.ReadFile("../../cluster/bootstrap/testdata/released/strongroom-agent.hcl")))
	server.Write(t, agentPolicyPath, map[string]string{"policy": earlierRelease + ownRule}, nil)
	must.NoError(t, updateAgentPolicy(ctx, "cert", func(context.Context) (*clusterdir.Login, error) { return logIn(root, "admins") }))
	text, lacks, err := completeAgentPolicy(ctx, must.Get(logIn(root, "admins")), "cert")
	if err != nil || len(lacks) > 0 || !strings.Contains(text, ownRule) {
		t.Errorf("the updated policy lacks %v (%v):\n%s", lacks, err, text)
	}
	must.Get(roles.Bind(ctx, must.Get(logIn(root, roles.AgentRole)).Client.Do, "cert", []string{roles.AgentRole}, nil))

	for _, generation := range []string{"second", "third"} {
		earlier := root
		application, lease := orphan("application"), orphan(policies.Rollout)
		theirs := []*clusterdir.Login{orphan(policies.Admin), must.Get(logIn(root, "admins")), must.Get(logIn(root, roles.AgentRole))}
		root = withLoginCA(dir, generation)
		l := &logins{root: root, mount: "cert", say: func(string) {}, admin: must.Get(logIn(root, "admins"))}
		l.logIn = func(context.Context) (*clusterdir.Login, error) { return logIn(root, "admins") }
		must.NoError(t, l.read(ctx))
		must.NoError(t, l.trustPresentKeys(ctx))
		must.Get(logIn(earlier, "admins")) // The new keys may still be lost.
		must.NoError(t, l.endEarlierKeys(ctx, must.Get(OwnAccessor(ctx, lease.Client.Read))))

		for role := range all {
			must.Get(logIn(root, role))
			if _, err := logIn(earlier, role); err == nil {
				t.Errorf("%s: the earlier CA logs in as %s", generation, role)
			}
		}
		for i, login := range theirs {
			if _, err := OwnAccessor(ctx, login.Client.Read); err == nil {
				t.Errorf("%s: token %d is still valid", generation, i)
			}
		}
		must.Get(OwnAccessor(ctx, application.Client.Read))
		must.Get(OwnAccessor(ctx, lease.Client.Read))
		if err := l.admin.Client.Read(ctx, policyPath, nil); !vault.IsNotFound(err) {
			t.Errorf("the policy is left: %v", err)
		}
	}
}

func TestRolesGetNoRenewalOfARootThatAFormerAdminKnows(t *testing.T) {
	dir := t.TempDir()
	root, _, err := pki.CreateRoot(dir, "root", pki.Scope{Domains: []string{"vault.test"}}, time.Now().AddDate(2, 0, 0))
	must.NoError(t, err)
	expired := must.Get(root.Renewed(time.Now().AddDate(-1, 0, 0))).Certificate
	l := &logins{root: root, roles: roles.Roles{Ours: []roles.Role{{Name: "admins", CAs: []*x509.Certificate{expired}}}}}
	if changes := l.renewals().Changes; len(changes) != 1 {
		t.Errorf("without a former admin, the changes are %v", changes)
	}

	l.root = withLoginCA(dir, "second")

	if changes := l.renewals().Changes; len(changes) > 0 {
		t.Errorf("with a former admin, the changes are %v", changes)
	}
}
