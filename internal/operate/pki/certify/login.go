package certify

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/vault"
)

var (
	errDormant  = errors.New("the cluster is sealed or not initialised")
	errNoServer = errors.New("no node has a server that is active or a standby")
)

// login returns the API of the nodes' cluster, with a token that expires after a few minutes.
func (s Signer) login(ctx context.Context, nodes []*nodeclient.Node) (roles.API, error) {
	var failure error
	idle := errNoServer
	for _, o := range nodeclient.Each(ctx, nodes, nodeclient.Status) {
		switch o.Result.Server.State {
		case operator.ServerSealed, operator.ServerUninitialized:
			idle = errDormant
		case operator.ServerActive, operator.ServerStandby:
			api, err := s.loginAt(ctx, o.Node, o.Result.APIAddr)
			if err == nil {
				return api, nil
			}
			failure = err
		}
	}
	return nil, cmp.Or(failure, idle)
}

// loginAt connects to the node's own host, because its api_addr may be a load balancer that does not exist yet.
func (s Signer) loginAt(ctx context.Context, n *nodeclient.Node, apiAddr string) (roles.API, error) {
	if err := n.CheckClusterCA(s.Root.Certificate); err != nil {
		return nil, err
	}
	announced, err := url.Parse(apiAddr)
	if err != nil {
		return nil, fmt.Errorf("%s: api_addr: %w", n.Address, err)
	}
	host, _, _ := net.SplitHostPort(n.Address)
	address := cmp.Or(s.Address, "https://"+net.JoinHostPort(host, cmp.Or(announced.Port(), "443")))
	certificate, err := s.loginCertificate()
	if err != nil {
		return nil, err
	}
	transport := n.ServerTransport(&certificate)
	transport.TLSClientConfig.ServerName = announced.Hostname()
	server, _, err := vaultclient.Connection{Address: vaultclient.TrimAddress(address), Transport: transport}.Open()
	if err != nil {
		return nil, err
	}
	api := vaultclient.NewClient(server, vaultclient.Options{Timeout: time.Minute})
	var response struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	path := "auth/" + strings.Trim(s.Mount, "/") + "/login"
	if err := api.Write(ctx, path, map[string]string{"name": roles.AuthorityRole}, &response); err != nil {
		hint := "check that firewall.api_clients contains this computer, or pass --address to imagebuild certificate sign"
		if vault.StatusCode(err) != 0 {
			hint = "check this computer's clock and --mount; an existing cluster needs imagebuild roles install --issuer " +
				"first, and a new CA needs imagebuild roles trust"
		}
		return nil, hints.With(fmt.Errorf("log in to %s as %s: %w", address, roles.AuthorityRole, err), hint)
	}
	server.SetToken(response.Auth.Token)
	return api.Do, nil
}

// loginCertificate is valid for minutes, so a computer with a wrong clock cannot install a CA with wrong dates.
func (s Signer) loginCertificate() (tls.Certificate, error) {
	holder := pki.Person{Name: roles.AuthorityName, Logins: []string{roles.AuthorityName}}
	pair, err := s.Root.Issue(holder, time.Now(), 10*time.Minute)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(pair.Certificate, pair.Key)
}
