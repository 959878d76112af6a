package nodeclient

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

// After a change of the operators' CA, a client has a certificate from each CA, all for the same key and the newest first.
// A node does not say which CAs it trusts, so the client tries them in turn.

// alternatives returns a client's certificates one by one. An ordinary chain is returned as it is.
func alternatives(all *tls.Certificate) []*tls.Certificate {
	var each []*tls.Certificate
	for _, der := range all.Certificate {
		leaf, err := x509.ParseCertificate(der)
		if err != nil || leaf.IsCA {
			return []*tls.Certificate{all}
		}
		each = append(each, &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: all.PrivateKey, Leaf: leaf})
	}
	if len(each) == 0 {
		return []*tls.Certificate{all}
	}
	return each
}

// Certificate returns the operator's certificate of the context, with the copies from earlier CAs.
func (s *Session) Certificate() *tls.Certificate { return &s.certificate }

func (s *Session) choiceFor(address string) int {
	stored, _ := s.choices.Load(address)
	choice, _ := stored.(int)
	return choice
}

func (s *Session) certificateFor(address string) *tls.Certificate {
	all := &s.certificate
	if reissued, exists := s.reissued.Load(address); exists {
		all = reissued.(*tls.Certificate)
	}
	each := alternatives(all)
	return s.withIssuer(each[s.choiceFor(address)%len(each)])
}

func (s *Session) withIssuer(own *tls.Certificate) *tls.Certificate {
	isIssuer := func(ca *x509.Certificate) bool {
		return own.Leaf != nil && bytes.Equal(ca.RawSubject, own.Leaf.RawIssuer)
	}
	i := slices.IndexFunc(s.Issuers, isIssuer)
	if i < 0 {
		return own
	}
	chain := *own
	chain.Certificate = append(slices.Clone(own.Certificate), s.Issuers[i].Raw)
	return &chain
}

// greetWithAnyCertificate begins with the certificate that the node has last accepted.
func (n *Node) greetWithAnyCertificate(ctx context.Context) (response *http.Response, err error) {
	count := len(alternatives(&n.session.certificate))
	choice := n.session.choiceFor(n.Address)
	for range count {
		response, err = n.greet(ctx)
		if count == 1 || !mayWantOtherCA(err) {
			break
		}
		choice = (choice + 1) % count
		n.session.choices.Store(n.Address, choice)
		n.http.CloseIdleConnections()
	}
	return response, err
}

// mayWantOtherCA includes a broken connection, because the node may close it before the client has read its alert.
func mayWantOtherCA(err error) bool {
	if failed, isNetwork := errors.AsType[*net.OpError](err); isNetwork {
		return failed.Op == "read" || failed.Op == "write"
	}
	return errors.Is(err, errOtherCA)
}

var errOtherCA = operator.Errorf(operator.Unauthenticated,
	"use a certificate of a CA in operator.ca of the node's node.hcl; with a cluster's directory, pull its latest version, "+
		"from which imagebuild status DIR renews your certificate",
	"the node does not accept the client's certificate")

// EarlierCertificate returns the client's certificate for a node that has refused the newest one, and otherwise nil.
func (n *Node) EarlierCertificate() *x509.Certificate {
	if n.session == nil || n.session.choiceFor(n.Address) == 0 {
		return nil
	}
	return n.session.certificateFor(n.Address).Leaf
}

// newestTries allows for connections that break while the node takes its new CA, and so look like a refusal.
const newestTries = 3

// WithNewestCertificate is [Node.Afresh] for a node that has just got the new CA. A connection that is still in use would keep
// the earlier certificate.
func (n *Node) WithNewestCertificate(ctx context.Context) (fresh *Node, done func(), err error) {
	for range newestTries {
		n.session.choices.Delete(n.Address)
		fresh, done = n.Afresh()
		_, err = fresh.Hello(ctx)
		if err == nil && fresh.EarlierCertificate() == nil {
			return fresh, done, nil
		}
		done()
	}
	return nil, nil, cmp.Or(err, errors.New("the node does not accept the certificate of the new CA"))
}

// Presented returns the certificates of the node's last handshake, even if either side has refused the other.
func (n *Node) Presented() []*x509.Certificate {
	if n == nil || n.session == nil {
		return nil
	}
	stored, _ := n.session.presented.Load(n.Address)
	chain, _ := stored.([]*x509.Certificate)
	return chain
}

// SaveClusterCA replaces the CAs of the context for later sessions.
func (s *Session) SaveClusterCA(cas []byte) error {
	return Update(s.path, func(f *File) error {
		_, c, err := f.Select(s.name)
		if err != nil {
			return err
		}
		c.ClusterCA = string(cas)
		return nil
	})
}
