package twoyears

import (
	"cmp"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	rolesPath   = "auth/cert/certs/"
	tokensPath  = "auth/token/accessors/"
	pkiPath     = node.ClusterPKIMount + "/"
	issuersPath = pkiPath + "config/issuers"
	nextKeyPath = pkiPath + "next-key"
)

type certRole struct {
	Certificate string   `json:"certificate"`
	Names       []string `json:"allowed_dns_sans"`
	Policies    []string `json:"token_policies"`
}

func (r *raft) role(name string) certRole { return fromJSON[certRole](r.entries[rolesPath+name]) }

func pool(bundle []byte) *x509.CertPool {
	cas := x509.NewCertPool()
	cas.AppendCertsFromPEM(bundle)
	return cas
}

func (role certRole) accepts(chain []*x509.Certificate) bool {
	if len(chain) == 0 {
		return false
	}
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: pool([]byte(role.Certificate)),
		Intermediates: pool(certificates.Encode(chain[1:])), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	isAllowed := func(name string) bool {
		return slices.ContainsFunc(role.Names, func(pattern string) bool { return must.Get(path.Match(pattern, name)) })
	}
	return err == nil && slices.ContainsFunc(chain[0].DNSNames, isAllowed)
}

// token is its own accessor.
type token struct {
	Accessor, Path string
	Policies       []string
	Meta           object
}

func (r *raft) newToken(t token) string {
	t.Accessor = rand.Text()
	r.entries[tokensPath+t.Accessor] = toJSON(t)
	return t.Accessor
}

func (r *raft) logIn(q request) (object, error) {
	name := q.text("name")
	if !r.role(name).accepts(q.chain) {
		return nil, errors.New("failed to match all constraints for this login certificate")
	}
	made := r.newToken(token{Path: q.path, Policies: r.role(name).Policies, Meta: object{"cert_name": name}})
	return object{"auth": object{"client_token": made}}, nil
}

func (r *raft) serveTokens(q request) (object, error) {
	entry := tokensPath + cmp.Or(q.text("accessor"), q.token)
	switch path.Base(q.path) {
	case "create-orphan":
		wanted := fromJSON[token](q.body)
		wanted.Path = q.path
		return object{"auth": object{"client_token": r.newToken(wanted)}}, nil
	case "lookup-self", "lookup-accessor":
		q = request{method: http.MethodGet, path: entry}
	case "revoke-self", "revoke-accessor":
		q = request{method: http.MethodDelete, path: entry}
	}
	return r.serveEntry(q)
}

// issuer is a CA in the PKI engine, in PEM. Only an intermediate CA has a key.
type issuer struct {
	Certificate string
	Key         []byte
	ManualChain []string `json:"manual_chain"`
}

func (r *raft) issuer(id string) issuer { return fromJSON[issuer](r.entries[pkiPath+"issuer/"+id]) }

func (r *raft) defaultIssuerID() string {
	return fromJSON[struct{ Default string }](r.entries[issuersPath]).Default
}

func (r *raft) defaultIssuer() issuer { return r.issuer(r.defaultIssuerID()) }

func (r *raft) defaultChain() []string {
	own := r.defaultIssuer()
	chain := []string{own.Certificate}
	for _, id := range own.ManualChain[1:] {
		chain = append(chain, r.issuer(id).Certificate)
	}
	return chain
}

func (r *raft) servePKI(t testing.TB, q request) (object, error) {
	switch strings.TrimPrefix(q.path, pkiPath) {
	case "intermediate/generate/internal":
		key := certtest.NewKey(t)
		r.entries[nextKeyPath] = certtest.KeyPEM(t, key)
		return object{"data": object{"csr": signingRequest(key)}}, nil
	case "intermediate/set-signed":
		id := uuid()
		r.entries[pkiPath+"issuer/"+id] = toJSON(issuer{Certificate: q.text("certificate"), Key: r.entries[nextKeyPath]})
		delete(r.entries, nextKeyPath)
		return object{"data": object{"mapping": object{id: ""}}}, nil
	case "issuer/default":
		if r.defaultIssuer().Certificate == "" {
			return nil, errors.New("no default issuer currently configured")
		}
		if q.method == http.MethodGet {
			return object{"data": object{"ca_chain": r.defaultChain()}}, nil
		}
		q.path = pkiPath + "issuer/" + r.defaultIssuerID()
	}
	return r.serveEntry(q)
}
