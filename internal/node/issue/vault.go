package issue

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

// server is a Vault or OpenBao that issues certificates.
type server struct {
	node.VaultIssuer
	api *vault.Client
	Client
}

func (c Client) server(issuer node.VaultIssuer, cas *x509.CertPool) server {
	options := vault.Options{Address: issuer.Address, CAs: cas, Timeout: requestTimeout, Foreign: true}
	return server{issuer, vault.New(options), c}
}

// post sends a request, and marks errors that may end by themselves as temporary.
func (s server) post(ctx context.Context, path string, token []byte, body, out any) error {
	err := s.api.Do(ctx, vault.Request{Method: http.MethodPost, Path: path, Token: token, Namespace: s.Namespace, Body: body}, out)
	switch status := vault.StatusCode(err); {
	case err == nil:
		return nil
	case temporary(status), strings.Contains(err.Error(), signatureExpired):
		return fetch.Temporary(err)
	case status != 0:
		return err
	}
	return unreachable(s.Address, "tls.ca", err)
}

func temporary(status int) bool { return status == http.StatusTooManyRequests || status >= 500 }

// unreachable explains an error without a response.
func unreachable(address, caKey string, err error) error {
	var unknown x509.UnknownAuthorityError
	explained := fetch.ExplainTLS(fetch.Temporary(err))
	switch {
	case errors.As(err, &unknown):
		return hints.With(explained, "add the CA of its certificate to "+caKey+", or to the image")
	case errors.Is(err, context.DeadlineExceeded):
		return hints.With(explained, "add the address of "+node.Host(address)+" to firewall.egress, and allow this node's address in the networks between them")
	}
	return explained
}

type signed struct {
	Data struct {
		Certificate string   `json:"certificate"`
		Chain       []string `json:"ca_chain"`
	} `json:"data"`
}

func (s signed) chain() ([]*x509.Certificate, error) {
	chain, err := certificates.Parse([]byte(strings.Join(append([]string{s.Data.Certificate}, s.Data.Chain...), "\n")))
	if err != nil {
		return nil, fmt.Errorf("invalid response: %w", err)
	}
	return chain, nil
}

// signBody asks for the lifetime of the role if ttl is 0.
func signBody(csr []byte, ttl time.Duration) map[string]any {
	body := map[string]any{"csr": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr})), "remove_roots_from_chain": true}
	if ttl != 0 {
		body["ttl"] = ttl.String()
	}
	return body
}

// sign returns the certificate and its intermediates.
func (s server) sign(ctx context.Context, token, csr []byte, names []string) ([]*x509.Certificate, error) {
	body := signBody(csr, s.TTL)
	var response signed
	path := s.Mount + "/sign/" + url.PathEscape(s.Role)
	err := fetch.Retry(ctx, s.OnRetry, func(ctx context.Context) error { return s.post(ctx, path, token, body, &response) })
	if err != nil {
		return nil, explain(err, refusals)
	}
	chain, err := response.chain()
	if err != nil {
		return nil, err
	}
	return chain, checkNames(chain[0], names)
}

// checkNames finds names that a role has dropped.
func checkNames(cert *x509.Certificate, names []string) error {
	for _, name := range names {
		if err := cert.VerifyHostname(name); err != nil {
			return hints.With(fmt.Errorf("the certificate is not valid for %s", name), "set use_csr_sans = true on the role")
		}
	}
	return nil
}

// refusals of the PKI secrets engine, and the fix of each.
var refusals = []refusal{
	{"permission denied", "the policy of the login needs update on this path; correct mount in node.hcl if it is another"},
	{"unknown role", "write the role, or correct role in node.hcl"},
	{"common_name field is required", "set require_cn = false on the role, because the certificate names addresses only"},
	{"IP Subject Alternative Names are not allowed", "set allow_ip_sans = true on the role"},
	{"not allowed by this role", "allow the name in the role: allowed_domains with allow_subdomains or allow_bare_domains"},
	{"role requires keys of type", "set key_type = ec on the role: the node's key is ECDSA P-256"},
	{"beyond the expiration of the CA", "renew the CA certificate of the mount, or set a shorter ttl"},
}

// refusal is a part of an error of the server.
type refusal struct{ text, hint string }

// explain removes the path from a refusal by the server, and adds the fix.
func explain(err error, known []refusal) error {
	if !isRefusal(err) {
		return err
	}
	reason := vault.Reason(err)
	for _, r := range known {
		if strings.Contains(reason, r.text) {
			return hints.With(errors.New(reason), r.hint)
		}
	}
	return errors.New(reason)
}

// isRefusal reports whether a server has refused a request, and would do so again.
func isRefusal(err error) bool {
	status := vault.StatusCode(err)
	return status >= 400 && !temporary(status)
}
