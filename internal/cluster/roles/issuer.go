package roles

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

// The holder of the root CA's key logs in with AuthorityRole, and with a certificate for AuthorityName that it signs for
// the occasion. No public CA and no ACME order can certify a name in the domain "invalid".
const (
	AuthorityRole = "strongroom-authority"
	AuthorityName = "authority.strongroom.invalid"
)

// NodeLifetime is how long the certificate of a node is valid, unless its node.hcl sets a ttl. The node renews it
// while 20 days are left, which is before the control tls-certificate-renewed fails.
const NodeLifetime = 60 * 24 * time.Hour

// MaxNodeLifetime limits that ttl.
const MaxNodeLifetime = 90 * 24 * time.Hour

const issuingRolePath = node.ClusterPKIMount + "/roles/" + node.ClusterPKIRole

// ForIssuer returns the login roles of a cluster that issues the certificates of its nodes. The authority's role is the
// last, so that everything else exists when its login succeeds.
func ForIssuer(ca string, nodes []string) []Wanted {
	return []Wanted{
		{node.CertificateLoginRole, policies.Certificate, ca, nodes},
		{AuthorityRole, policies.Authority, ca, []string{AuthorityName}},
	}
}

// EnableIssuer enables the PKI engine, unless it exists. The engine issues nothing until its intermediate CA is signed.
func EnableIssuer(ctx context.Context, api API) error {
	var p Plan
	if err := p.issuer(ctx, api); err != nil {
		return err
	}
	return p.Apply(ctx, api)
}

func (p *Plan) issuer(ctx context.Context, api API) error {
	var there mounts
	if err := api(ctx, http.MethodGet, "sys/mounts", nil, &there); err != nil {
		return fmt.Errorf("list the secrets engines: %w", err)
	}
	const mount = node.ClusterPKIMount
	if old, exists := there.Data[mount+"/"]; exists {
		if old.Type != "pki" {
			return fmt.Errorf("%s/ exists already with type %s, want pki", mount, old.Type)
		}
		return nil
	}
	p.add("secrets engine "+mount+"/", "enable", write("sys/mounts/"+mount, map[string]any{
		"type": "pki", "description": "hostcheck: the certificates of the nodes",
		"config": map[string]string{"max_lease_ttl": MaxNodeLifetime.String()},
	}))
	p.note("The engine issues certificates once you have run imagebuild certificate sign.")
	return nil
}

// IssuingDomains returns the domains in which the cluster issues certificates to its nodes, if it does.
func IssuingDomains(ctx context.Context, api API) ([]string, error) {
	var role struct {
		Data struct {
			Domains []string `json:"allowed_domains"`
		}
	}
	err := api(ctx, http.MethodGet, issuingRolePath, nil, &role)
	if err != nil && !vault.IsNotFound(err) {
		return nil, fmt.Errorf("read %s: %w", issuingRolePath, err)
	}
	return role.Data.Domains, nil
}

// SetIssuingDomains writes the role of the PKI engine. Only the role limits the common name, which selects the entity of
// a login. Only the constraints of the intermediate CA limit IP addresses.
func SetIssuingDomains(ctx context.Context, api API, domains []string) error {
	return api(ctx, http.MethodPost, issuingRolePath, map[string]any{
		"allowed_domains":             domains,
		"allow_bare_domains":          true,
		"allow_subdomains":            true,
		"allow_localhost":             false,
		"allow_wildcard_certificates": false,
		"cn_validations":              []string{"hostname"},
		"key_type":                    "ec",
		"key_usage":                   []string{"DigitalSignature"},
		"not_before_duration":         "5m",
		"ttl":                         NodeLifetime.String(),
		"max_ttl":                     MaxNodeLifetime.String(),
	}, nil)
}

// ErrNodeAsPerson is the error of a login for people that would accept the certificate of a node.
var ErrNodeAsPerson = errors.New("a node could log in as a person")

// CheckApart refuses a login for people whose names reach into the domains of the nodes.
func CheckApart(role string, patterns, domains []string) error {
	if len(patterns) == 0 {
		patterns = []string{"*"}
	}
	for _, pattern := range patterns {
		if names.InDomains(pattern, domains) {
			return hints.With(fmt.Errorf("%w: the login %q accepts the DNS name %q, and nodes get names in %s",
				ErrNodeAsPerson, role, pattern, strings.Join(domains, ", ")),
				"keep people and nodes in separate domains: see imagebuild help node-names")
		}
	}
	return nil
}

// CheckApart applies [CheckApart] to each role for people that trusts the CA of the nodes, or its issuer.
func (all Roles) CheckApart(ca *x509.Certificate, domains []string) error {
	vouches := func(trusted *x509.Certificate) bool {
		return trusted.Equal(ca) || ca.CheckSignatureFrom(trusted) == nil
	}
	var errs []error
	for _, r := range all.Ours {
		if !r.ForMachines() && slices.ContainsFunc(r.CAs, vouches) {
			errs = append(errs, CheckApart(r.Name, r.Names, domains))
		}
	}
	return errors.Join(errs...)
}

// checkNewRoles applies [CheckApart] to the roles that a cluster is to get, if it issues certificates already.
func checkNewRoles(ctx context.Context, api API, existing Roles, wanted []Wanted) error {
	at := slices.IndexFunc(existing.Ours, func(r Role) bool { return r.Name == node.CertificateLoginRole })
	if at < 0 {
		return nil
	}
	domains, err := IssuingDomains(ctx, api)
	if err != nil {
		return err
	}
	var errs []error
	for _, w := range wanted {
		cas, _ := certificates.Parse([]byte(w.CA)) // The plan for the role reports the error.
		sharesCA := slices.ContainsFunc(cas, existing.Ours[at].has)
		if sharesCA && !isForMachines(w.Policy) {
			errs = append(errs, CheckApart(w.Name, w.Names, domains))
		}
	}
	return errors.Join(errs...)
}

// checkNewIssuer applies [CheckApart] to the names with which the nodes are to log in for their certificates. The domains
// are not known before the intermediate CA is signed, and by then the root token that can repair a role is gone.
func checkNewIssuer(existing Roles, wanted []Wanted) error {
	all := Roles{Ours: slices.Clone(existing.Ours)}
	var ofNodes Role
	for _, w := range wanted {
		cas, _ := certificates.Parse([]byte(w.CA)) // The plan for the role reports the error.
		r := Role{Name: w.Name, Policies: []string{w.Policy}, Names: w.Names, CAs: cas}
		all.Ours = append(all.Ours, r)
		if w.Name == node.CertificateLoginRole {
			ofNodes = r
		}
	}
	for _, ca := range ofNodes.CAs {
		if err := all.CheckApart(ca, ofNodes.Names); err != nil {
			return err
		}
	}
	return nil
}
