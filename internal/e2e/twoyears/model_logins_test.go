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

// issuer is an intermediate CA, in PEM.
type issuer struct {
	Certificate string // followed by its chain
	Key         []byte
}

func (r *raft) defaultIssuer() issuer {
	id := fromJSON[struct{ Default string }](r.entries[issuersPath]).Default
	return fromJSON[issuer](r.entries[pkiPath+"issuer/"+id])
}

func (r *raft) servePKI(t testing.TB, q request) (object, error) {
	switch strings.TrimPrefix(q.path, pkiPath) {
	case "intermediate/generate/internal":
		key := certtest.NewKey(t)
		r.entries[nextKeyPath] = certtest.KeyPEM(t, key)
		return object{"data": object{"csr": signingRequest(key)}}, nil
	case "intermediate/set-signed":
		id := uuid()
		r.entries[pkiPath+"issuer/"+id] = toJSON(issuer{q.text("certificate"), r.entries[nextKeyPath]})
		return object{"data": object{"imported_issuers": []string{id}}}, nil
	case "issuer/default":
		if r.defaultIssuer().Certificate == "" {
			return nil, errors.New("no default issuer currently configured")
		}
		return object{"data": object{"certificate": r.defaultIssuer().Certificate}}, nil
	}
	return r.serveEntry(q)
}
