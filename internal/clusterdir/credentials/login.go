package credentials

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/vault"
)

const requestTimeout = 30 * time.Second

// Login implements [clusterdir.Access].
func (a *Access) Login(ctx context.Context, v clusterdir.View, role string) (*clusterdir.Login, error) {
	if err := a.requireAdmin("log in"); err != nil {
		return nil, err
	}
	return a.loginAtAny(ctx, v, role)
}

func (a *Access) loginAtAny(ctx context.Context, v clusterdir.View, role string) (*clusterdir.Login, error) {
	var failures []error
	for _, n := range serving(v) {
		login, err := a.loginAt(ctx, v, n, role)
		if err == nil {
			return login, nil
		}
		hint := "check that firewall.api_clients contains this computer"
		if vault.StatusCode(err) != 0 {
			hint = a.refusalHint()
		}
		if proxy.IsNamedIn(err) {
			hint = "" // The proxy's refusal has its own hint.
		}
		failures = append(failures, hints.With(fmt.Errorf("log in at %s: %w", n.Name, err), hint))
	}
	if len(failures) > 0 {
		return nil, failures[0]
	}
	return nil, hints.With(errors.New("cannot log in, because no node serves"), a.dir.Command("status")+" shows why")
}

func (a *Access) refusalHint() string {
	if a.grant.Role == clusterdir.Provisioner {
		return "pull the directory; if the key is still in keys/provisioners, an admin creates its login with " + a.dir.Command("up")
	}
	return "check this computer's clock; a cluster that up has not started needs the admins' roles: see imagebuild help admin-logins"
}

// serving returns the active node first.
func serving(v clusterdir.View) []clusterdir.Node {
	in := func(state string) []clusterdir.Node {
		return v.Select(func(n clusterdir.Node) bool { return n.Is(state) })
	}
	return append(in(operator.ServerActive), in(operator.ServerStandby)...)
}

func (a *Access) loginAt(ctx context.Context, v clusterdir.View, n clusterdir.Node, role string) (*clusterdir.Login, error) {
	certRole := role
	if role == clusterdir.RolloutLogin {
		certRole = clusterdir.AdminLogin
	}
	certificate, file, err := a.loginCertificate(certRole)
	if err != nil {
		return nil, err
	}
	variables, err := a.serverVariables(v, n)
	if err != nil {
		return nil, err
	}
	address, transport, err := n.ServerEndpoint(n.Status.APIAddr, &certificate)
	if err != nil {
		return nil, err
	}
	cluster, _ := a.connected()
	server := vaultclient.Connection{Address: address, Transport: transport}
	options := vaultclient.Options{Timeout: requestTimeout, Retries: 2, MemberPort: serverPort(n)}
	api, err := server.Login(ctx, cluster.AuthMount, certRole, options)
	if err != nil {
		return nil, err
	}
	api.Learn(hosts(v))
	if role == clusterdir.RolloutLogin {
		err := api.SwitchToOrphan(ctx, map[string]any{
			"policies": []string{policies.Rollout}, "no_default_policy": true,
			"ttl": ownLifetime.String(), "display_name": "rollout-" + a.grant.Name,
		})
		if err != nil {
			return nil, err
		}
	}
	return &clusterdir.Login{
		Client:      api,
		Environment: append(variables, "VAULT_TOKEN="+api.Token(), "VAULT_CLIENT_CERT="+file, "VAULT_CLIENT_KEY="+file),
		Close:       sync.OnceFunc(func() { api.Logout(ctx) }),
	}, nil
}

func hosts(v clusterdir.View) []string {
	var all []string
	for _, n := range v.Nodes {
		all = append(all, n.Host())
	}
	return all
}

// loginCertificate returns the certificate for a role of the server, and saves it with its key.
func (a *Access) loginCertificate(role string) (_ tls.Certificate, file string, _ error) {
	content, err := a.loginPair(role)
	if err != nil {
		return tls.Certificate{}, "", err
	}
	file, err = a.saveOwn(role+".pem", content)
	if err != nil {
		return tls.Certificate{}, "", err
	}
	certificate, err := tls.X509KeyPair(content, content)
	return certificate, file, err
}

// loginPair issues an admin's certificate. A provisioner has only that of the grant.
func (a *Access) loginPair(role string) ([]byte, error) {
	if a.grant.Role == clusterdir.Provisioner {
		return a.login, nil
	}
	domain := node.AdminDomain
	if role == clusterdir.BreakGlassLogin {
		domain = node.BreakGlassDomain
	}
	root, err := pki.OpenRoot(a.folder())
	if err != nil {
		return nil, err
	}
	// The common name selects the entity, which a person must not share with a node of the same name.
	name := strings.ToLower(a.grant.Name)
	return keys.Issue(root.Signer(), pki.Person{Name: name + "@" + role, Logins: []string{name + "." + domain}}, ownLifetime)
}
