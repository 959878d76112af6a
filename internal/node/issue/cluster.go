package issue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/vault"
)

// Cluster is the node's own cluster as an issuer.
type Cluster struct {
	node.ClusterIssuer
	Servers   []vault.Options // the node's own and those of the members
	AuthMount string          // of the cert auth method
	Logins    []string        // the node's roles there, besides [node.CertificateLoginRole]
}

// Renew logs in with a pair, and returns one with a new key that is no worse. It asks each server at most once, in the
// order in which they turn out to be unsealed.
func (c Cluster) Renew(ctx context.Context, old keyring.Pair, needs keyring.Needs) (keyring.Pair, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type probe struct {
		member
		err error
	}
	probes := make(chan probe, len(c.Servers))
	for _, server := range c.Servers {
		m := member{c, server}
		go func() { probes <- probe{m, m.checkUnsealed(ctx, old)} }()
	}
	var failure error
	var away []string
	for range c.Servers {
		p := <-probes
		if p.err != nil {
			away = append(away, fmt.Sprintf("; %s: %s", p.server.Address, vault.Reason(p.err)))
			continue
		}
		renewed, err := p.sign(ctx, old, needs.Names)
		if err != nil {
			failure = cmp.Or(failure, fmt.Errorf("%s: %w", p.server.Address, err))
			continue
		}
		if err := needs.CheckRenewal(old, renewed); err != nil {
			return keyring.Pair{}, err
		}
		return renewed, p.checkLogins(ctx, old, renewed)
	}
	return keyring.Pair{}, cmp.Or(failure, errors.New("no server of the cluster is available"+strings.Join(away, "")))
}

// member is one server of the cluster. A standby forwards the requests with the client's certificate.
type member struct {
	Cluster
	server vault.Options
}

// as returns a client with connections of its own, because a connection keeps its certificate.
func (m member) as(p keyring.Pair) *vault.Client {
	options := m.server
	options.Certificate = p.TLS
	options.Timeout = requestTimeout
	return vault.New(options)
}

func (m member) checkUnsealed(ctx context.Context, p keyring.Pair) error {
	var status struct{ Sealed bool }
	if err := m.as(p).Read(ctx, "sys/seal-status", nil, &status); err != nil {
		return err
	}
	if status.Sealed {
		return errors.New("the server is sealed")
	}
	return nil
}

func (m member) login(ctx context.Context, p keyring.Pair, role string) ([]byte, error) {
	var response loggedIn
	if err := m.as(p).Write(ctx, "auth/"+m.AuthMount+"/login", nil, map[string]string{"name": role}, &response); err != nil {
		return nil, err
	}
	return response.token()
}

const (
	// setUpHint is for a cluster that has never issued certificates, or was restored to a time when it did not.
	setUpHint = "set up the cluster's intermediate CA for this node's names, and sign it: see imagebuild help renew-certificates"
	nameHint  = "correct the name, or allow it for the nodes; then run " + node.SignCommand + ": see imagebuild help node-names"
)

// explainOwn adds the fix to an error of the cluster. The engine reports some lasting faults as internal errors.
func explainOwn(err error) error {
	reason := vault.Reason(err)
	says := func(text string) bool { return strings.Contains(reason, text) }
	switch {
	case says("no default issuer"):
		return hints.With(errors.New("the intermediate CA is not signed yet"), setUpHint)
	case says("not allowed by this role"), says("not authorized to sign for this name"):
		return hints.With(errors.New(reason), nameHint)
	case says("not yet valid"):
		return hints.With(errors.New(reason), "check the clocks of the members; if they are right, run "+node.SignCommand)
	case isRefusal(err):
		return hints.With(errors.New(reason), setUpHint)
	}
	return errors.New(reason)
}

func (m member) sign(ctx context.Context, old keyring.Pair, required []string) (keyring.Pair, error) {
	token, err := m.login(ctx, old, node.CertificateLoginRole)
	if err != nil {
		return keyring.Pair{}, fmt.Errorf("cannot log in at auth/%s as %s: %w", m.AuthMount, node.CertificateLoginRole,
			explainOwn(err))
	}
	key, csr, err := newRequest(old.NextNames(required))
	if err != nil {
		return keyring.Pair{}, err
	}
	var response signed
	path := m.Mount + "/sign/" + url.PathEscape(m.Role)
	if err := m.as(old).Write(ctx, path, token, signBody(csr, m.TTL), &response); err != nil {
		return keyring.Pair{}, fmt.Errorf("cannot sign at %s: %w", path, explainOwn(err))
	}
	chain, err := response.chain()
	if err != nil {
		return keyring.Pair{}, err
	}
	return keyring.NewPair(certificates.Encode(chain), key, required)
}

// checkLogins returns an error unless each role that accepts the old certificate accepts the new one.
func (m member) checkLogins(ctx context.Context, old, renewed keyring.Pair) error {
	for _, role := range append([]string{node.CertificateLoginRole}, m.Logins...) {
		_, err := m.login(ctx, renewed, role)
		if err == nil {
			continue
		}
		if _, before := m.login(ctx, old, role); isRefusal(before) && role != node.CertificateLoginRole {
			continue
		}
		return hints.With(fmt.Errorf("the new certificate cannot log in at auth/%s as %s: %s", m.AuthMount, role, vault.Reason(err)),
			"the role must accept its root CA and its names: see imagebuild help login-roles")
	}
	return nil
}
