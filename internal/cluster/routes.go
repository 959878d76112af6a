package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

// Certificate loads a certificate that the node presents as a client.
type Certificate = func() (*tls.Certificate, error)

// routes are the ways in which this node may get through to another member, whose API may turn clients away.
type routes struct {
	access       node.Access
	certificates []Certificate // in the order in which they are tried; an element may be nil
	link
}

// link is how a node connects to a server. The zero value is the network, with verified certificates.
type link struct {
	unverified bool              // see [Joiner.serving]
	transport  http.RoundTripper // see [Options.Transport]
	patience   time.Duration     // for reading the server's state; zero: queryTimeout
}

// route is an address of a member, and the certificate to present there.
type route struct {
	candidate
	certificate Certificate // nil: none
	link
}

// client returns a client that takes this route, and shows certificate where it is not nil.
func (r route) client(certificate Certificate) *vault.Client {
	o := r.options(certificate)
	o.Unverified = r.unverified
	o.Transport = r.transport
	return vault.New(o)
}

// attempt is how far a route has led.
type attempt int

const (
	unreachable attempt = iota // another certificate would not help
	turnedAway                 // the server runs, and does not admit this client
	admitted
)

// first calls try for one route after the other until the server admits the node.
//
// A node with a members' listener expects one on the others, and tries it first. Any other node tries it only after it
// was turned away. Either may be wrong, while a rollout changes the listener's settings.
func (r routes) first(c candidate, try func(route) attempt) {
	members, ok := r.memberListener(c)
	if ok && r.access.Restricted && r.tryAt(members, try) == admitted {
		return
	}
	if r.tryAt(c, try) == turnedAway && ok && !r.access.Restricted {
		r.tryAt(members, try)
	}
}

// tryAt presents a certificate only if the server wants one, since the server needs the key for its own request.
func (r routes) tryAt(c candidate, try func(route) attempt) attempt {
	result := try(route{c, nil, r.link})
	for _, certificate := range r.certificates {
		if result != turnedAway || certificate == nil {
			continue
		}
		if _, err := certificate(); err == nil {
			result = try(route{c, certificate, r.link})
		}
	}
	return result
}

// memberListener returns the members' listener on the candidate's host.
func (r routes) memberListener(c candidate) (candidate, bool) {
	c.address = "https://" + net.JoinHostPort(node.Host(c.address), strconv.Itoa(r.access.MemberPort))
	return c, r.access.MemberPort != 0
}

// turnedAwayProblem explains why no route has led to a server that runs.
func (r routes) turnedAwayProblem(err error) *problem {
	hint := "if its listener requires client certificates, give this node one that it accepts (tls.client_cert in " +
		"node.hcl); if it requires PROXY or X-Forwarded-For, use the address of the proxy"
	if r.access.MemberPort != 0 {
		hint = fmt.Sprintf("check that the network lets the members reach each other at port %d; ", r.access.MemberPort) + hint
	}
	return &problem{"turns this node away: " + vault.Reason(err), hint, false}
}

// read reads the state of the server.
func (r route) read(ctx context.Context) (*vault.Client, serverState, error) {
	client := r.client(r.certificate)
	state, err := readStateWithin(ctx, client, cmp.Or(r.patience, queryTimeout))
	return client, state, err
}

// addTo tells the local server how to take this route, in the body of sys/storage/raft/join.
func (r route) addTo(request map[string]any) error {
	request["leader_api_addr"] = r.address
	if r.certificate == nil {
		return nil
	}
	certificate, err := r.certificate()
	if err != nil {
		return err
	}
	key, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	if err != nil {
		return err
	}
	var chain []byte
	for _, der := range certificate.Certificate {
		chain = slices.Concat(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	request["leader_client_cert"] = string(chain)
	request["leader_client_key"] = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	return nil
}
