package certify

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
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

// statuses are the answers of the nodes that may lead to the server.
type statuses = []nodeclient.Outcome[operator.NodeStatus]

func askStatuses(ctx context.Context, nodes []*nodeclient.Node) statuses {
	return nodeclient.Each(ctx, nodes, nodeclient.Status)
}

// login returns a client of the nodes' cluster. The caller logs out.
func (s Signer) login(ctx context.Context, nodes statuses) (*vaultclient.Client, error) {
	var failure error
	idle := errNoServer
	for _, o := range nodes {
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

func (s Signer) loginAt(ctx context.Context, n *nodeclient.Node, apiAddr string) (*vaultclient.Client, error) {
	if err := n.CheckClusterCA(s.Root.Certificate); err != nil {
		return nil, err
	}
	certificate, err := s.loginCertificate()
	if err != nil {
		return nil, err
	}
	address, transport, err := n.ServerEndpoint(apiAddr, &certificate)
	if err != nil {
		return nil, err
	}
	server := vaultclient.Connection{Address: vaultclient.TrimAddress(cmp.Or(s.Address, address)), Transport: transport}
	client, err := server.Login(ctx, s.Mount, roles.AuthorityRole, vaultclient.Options{Timeout: time.Minute})
	if err != nil {
		hint := "check that firewall.api_clients contains this computer, or run imagebuild certificate sign --address URL"
		if vault.StatusCode(err) != 0 {
			hint = "check this computer's clock, and the mount of the cert auth method; an existing cluster needs " +
				"imagebuild roles install --issuer first, and a new CA needs imagebuild roles trust"
		}
		return nil, hints.With(fmt.Errorf("log in to %s as %s: %w", server.Address, roles.AuthorityRole, err), hint)
	}
	return client, nil
}

// loginCertificate is valid for minutes, so a computer with a wrong clock cannot install a CA with wrong dates.
func (s Signer) loginCertificate() (tls.Certificate, error) {
	subject := pki.Person{Name: roles.AuthorityName, Logins: []string{roles.AuthorityName}}
	pair, err := s.Root.Signer().Issue(subject, time.Now(), 10*time.Minute)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(pair.Certificate, pair.Key)
}
