package lockout

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestServerAdmitsExactlyThePresentProvisioners(t *testing.T) {
	ctx := t.Context()
	dir := t.TempDir()
	root, _, err := pki.CreateRoot(dir, "root", pki.Scope{Domains: []string{"vault.test"}}, time.Now().AddDate(2, 0, 0))
	must.NoError(t, err)
	serverCA := certtest.NewCA(t, certtest.Today())
	config := servertest.Config{CA: serverCA.PEM, Storage: "performance_multiplier = 1"}
	config.Cert, config.Key = serverCA.Issue(certtest.Today(), "127.0.0.1")
	server := servertest.Start(t, servertest.Program(t), &config)
	server.Activate(t)
	for _, p := range policies.For("people") {
		server.Write(t, "sys/policies/acl/"+p.Name, map[string]string{"policy": p.Text}, nil)
	}
	server.Write(t, provisionerPolicyPath, map[string]string{"policy": "# of an earlier release"}, nil)
	server.Write(t, "sys/auth/people", map[string]string{"type": "cert"}, nil)
	server.Write(t, "auth/people/certs/admins", map[string]string{
		"certificate": string(root.Chain(root.Certificate)), "allowed_dns_sans": "*.vault.test", "token_policies": policies.Admin}, nil)

	issue := func(ca *pki.Root, p pki.Person) tls.Certificate {
		pair := must.Get(ca.Signer().Issue(p, time.Now(), time.Hour))
		return must.Get(tls.X509KeyPair(pair.Certificate, pair.Key))
	}
	logIn := func(own tls.Certificate, role string) (*clusterdir.Login, error) {
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(serverCA.PEM), Certificates: []tls.Certificate{own}}}
		client, err := vaultclient.Connection{Address: config.URL(), Transport: transport}.Login(ctx, "people", role, vaultclient.Options{Timeout: time.Minute})
		return &clusterdir.Login{Client: client, Close: func() { client.Logout(ctx) }}, err
	}
	alice := issue(root, pki.Person{Name: "alice", Logins: []string{"alice.vault.test"}})
	compare := func(wanted map[string]tls.Certificate, due ...string) *provisioners {
		t.Helper()
		p := &provisioners{mount: "people", say: func(string) {}, admin: must.Get(logIn(alice, "admins"))}
		p.logIn = func(context.Context) (*clusterdir.Login, error) { return logIn(alice, "admins") }
		for name, own := range wanted {
			p.wanted = append(p.wanted, keys.Provisioner{Name: name, Certificate: own.Leaf})
		}
		must.NoError(t, p.compare(ctx))
		got := p.sentences()
		if len(got) != len(due) {
			t.Fatalf("got %q, want %q", got, due)
		}
		for i := range due {
			if !strings.HasPrefix(got[i], due[i]) {
				t.Errorf("got %q, want %q", got[i], due[i])
			}
		}
		return p
	}
	isValid := func(login *clusterdir.Login) bool {
		_, err := OwnAccessor(ctx, login.Client.Read)
		return err == nil
	}

	compare(nil)
	ci := issue(root, pki.Person{Name: "ci", Pinned: true})
	other := issue(root, pki.Person{Name: "other", Pinned: true})
	must.NoError(t, compare(map[string]tls.Certificate{"CI": ci, "other": other}, "Replace the policy", "Let", "Let").apply(ctx))
	compare(map[string]tls.Certificate{"CI": ci, "other": other})
	first := must.Get(logIn(ci, clusterdir.ProvisionerLogin("CI")))
	others := must.Get(logIn(other, clusterdir.ProvisionerLogin("other")))
	must.NoError(t, first.Client.Write(ctx, "sys/mounts/team/kv", map[string]string{"type": "kv-v2"}, nil))
	for _, role := range []string{"admins", clusterdir.ProvisionerLogin("other")} {
		if _, err := logIn(ci, role); err == nil {
			t.Errorf("ci logs in as %s", role)
		}
	}
	var child struct {
		Auth struct{ Accessor string }
	}
	must.NoError(t, first.Client.Write(ctx, "auth/token/create", struct{}{}, &child))

	// ci gets a new certificate, and the run ends before it has revoked a token.
	renewed := issue(withLoginCA(dir, "second"), pki.Person{Name: "ci", Pinned: true})
	present := map[string]tls.Certificate{"CI": renewed, "other": other}
	must.NoError(t, compare(present, "End the earlier login of the provisioner ci", "Let").changeRoles(ctx))
	second := must.Get(logIn(renewed, clusterdir.ProvisionerLogin("CI")))
	interrupted := compare(present, "Finish")
	must.NoError(t, interrupted.apply(ctx))
	compare(present)
	childLookup := interrupted.admin.Client.Write(ctx, "auth/token/lookup-accessor", map[string]string{"accessor": child.Auth.Accessor}, nil)
	_, earlierLogin := logIn(ci, clusterdir.ProvisionerLogin("CI"))
	got := fmt.Sprint(isValid(first), childLookup == nil, earlierLogin == nil, isValid(second), isValid(others))
	if want := "false false false true true"; got != want {
		t.Errorf("the earlier token, its child, the earlier certificate, the new token and the other's token are valid: %s, want %s", got, want)
	}

	must.NoError(t, compare(nil, "End", "End").apply(ctx))
	compare(nil)
	if _, err := logIn(renewed, clusterdir.ProvisionerLogin("CI")); err == nil || isValid(second) || isValid(others) {
		t.Error("a removed provisioner keeps its access")
	}
}
