package imagelab

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

// Access is what the people who operate a cluster hold.
type Access struct {
	Authority *Authority
	Services  Services
	Hosts     []string // of the nodes, in the order of their names
	Proxy     string   // the URL of the proxy that reaches the hosts; empty: they are reached directly
	Operators Operators
}

// Operators are the certificates for the operator's API.
type Operators struct {
	CA    []byte // PEM; nil: the API is off
	Admin pki.Pair
	Port  int
}

// NewOperators makes a CA and the certificate of an admin, with which the authority's nodes are read from then on.
func (a *Authority) NewOperators(port int) (Operators, error) {
	now := time.Now()
	ca, err := pki.New("Strongroom lab operators", now.Add(validity))
	if err != nil {
		return Operators{}, err
	}
	admin, err := pki.Issue(ca, "lab", operator.Admin, now.Add(-clockTolerance), validity)
	if err != nil {
		return Operators{}, err
	}
	pair, err := tls.X509KeyPair(admin.Certificate, admin.Key)
	if err != nil {
		return Operators{}, err
	}
	a.operator.Store(&pair)
	return Operators{ca.Certificate, admin, port}, nil
}

// Transport verifies nodes with trust, and presents the admin's certificate to the agents of nodes with an operator block.
func (a *Authority) Transport(trust *tls.Config) *http.Transport {
	t := &http.Transport{TLSClientConfig: trust.Clone(), TLSHandshakeTimeout: handshakeTimeout}
	if admin := a.operator.Load(); admin != nil {
		vaultclient.OfferOperator(t, admin)
	}
	return t
}

// WriteContext writes a context file for `imagebuild node`, which refers to the cluster's CA as ca.pem beside it. It
// keeps what an existing file has learned about the nodes.
func (a Access) WriteContext(path string) error {
	err := nodeclient.Update(path, func(f *nodeclient.File) error {
		c := &nodeclient.Context{ClusterCA: "ca.pem", Certificate: string(a.Operators.Admin.Certificate),
			Key: string(a.Operators.Admin.Key), Port: a.Operators.Port, Proxy: a.Proxy}
		for _, host := range a.Hosts {
			address, err := c.Address(host)
			if err != nil {
				return err
			}
			entry := c.Entry(address)
			if old := f.Contexts["lab"]; old != nil {
				if i := slices.IndexFunc(old.Nodes, func(e nodeclient.Entry) bool { return e.Address == address }); i >= 0 {
					*entry = old.Nodes[i]
				}
			}
		}
		f.Current, f.Contexts["lab"] = "lab", c
		return nil
	})
	if err != nil {
		return fmt.Errorf("write the lab's context: %w", err)
	}
	return nil
}
