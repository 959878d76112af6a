// Package roles maintains the roles of the cert auth method with which the agents, the backups and the people of a
// cluster log in, and the policies that belong to them. Each change is first a [Plan], for which nothing is written.
package roles

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/vault"
)

// API sends a request with a token, and decodes the response into out, which may be nil. A response that is not a
// success is a [vault.ResponseError].
type API func(ctx context.Context, method, path string, in, out any) error

// Of returns the API of a client.
func Of(client *vault.Client, token []byte) API {
	return func(ctx context.Context, method, path string, in, out any) error {
		return client.Do(ctx, vault.Request{Method: method, Path: path, Token: token, Body: in}, out)
	}
}

// Role is a role of the cert auth method that grants one of Strongroom's policies.
type Role struct {
	Name     string
	Policies []string
	Names    []string            // DNS names in the certificates that may log in; empty: any
	CAs      []*x509.Certificate // at least one; the role pins a single certificate if the first is not a CA
	text     string              // of the CAs, as it is stored
}

// ForMachines reports whether the nodes log in with the role.
func (r Role) ForMachines() bool {
	return slices.ContainsFunc(r.Policies, isForMachines)
}

func isForMachines(policy string) bool {
	return policy == policies.Agent || policy == policies.Snapshot || policy == policies.Certificate
}

func (r Role) pinned() bool { return !r.CAs[0].IsCA }

func (r Role) has(ca *x509.Certificate) bool { return slices.ContainsFunc(r.CAs, ca.Equal) }

// Roles are the roles of one mount.
type Roles struct {
	Mount  string
	Ours   []Role   // by name
	Others []string // the names of the roles that grant none of Strongroom's policies
}

func rolePath(mount, name string) string {
	return "auth/" + strings.Trim(mount, "/") + "/certs/" + url.PathEscape(name)
}

// Read reads the roles of the cert auth method at a mount.
func Read(ctx context.Context, api API, mount string) (Roles, error) {
	all := Roles{Mount: strings.Trim(mount, "/")}
	var list struct{ Data struct{ Keys []string } }
	if err := api(ctx, http.MethodGet, rolePath(mount, "")+"?list=true", nil, &list); err != nil && !vault.IsNotFound(err) {
		return all, fmt.Errorf("list the roles of auth/%s: %w", all.Mount, err)
	}
	for _, name := range slices.Sorted(slices.Values(list.Data.Keys)) {
		var read struct {
			Data struct {
				Certificate string   `json:"certificate"`
				Policies    []string `json:"token_policies"`
				Names       []string `json:"allowed_dns_sans"`
			}
		}
		err := api(ctx, http.MethodGet, rolePath(mount, name), nil, &read)
		switch ours := func(policy string) bool { return strings.HasPrefix(policy, policies.Prefix) }; {
		case vault.IsNotFound(err): // it was deleted meanwhile
		case err != nil:
			return all, fmt.Errorf("read the role %s: %w", name, err)
		case !slices.ContainsFunc(read.Data.Policies, ours):
			all.Others = append(all.Others, name)
		default:
			cas, err := certificates.Parse([]byte(read.Data.Certificate))
			if err != nil {
				return all, fmt.Errorf("read the certificates of the role %s: %w", name, err)
			}
			all.Ours = append(all.Ours, Role{name, read.Data.Policies, read.Data.Names, cas, read.Data.Certificate})
		}
	}
	return all, nil
}

// follows reports whether a role trusts the cluster's CA, as opposed to a CA for people alone: the nodes log in with
// it, or it shares a CA with such a role or with the nodes' own CAs.
func (all Roles) follows(r Role, ofNodes []*x509.Certificate) bool {
	shares := func(other Role) bool { return other.ForMachines() && slices.ContainsFunc(other.CAs, r.has) }
	return !r.pinned() && (slices.ContainsFunc(all.Ours, shares) || slices.ContainsFunc(ofNodes, r.has))
}

// accepts reports whether a chain leads to one of the CAs. It ignores dates, because a certificate that has expired
// is renewed by the same CA.
func accepts(cas, chain []*x509.Certificate) bool {
	options := x509.VerifyOptions{Roots: certificates.Pool(certificates.Encode(cas)),
		Intermediates: certificates.Pool(certificates.Encode(chain[1:])), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	return slices.ContainsFunc([]time.Time{time.Now(), chain[0].NotBefore, chain[0].NotAfter}, func(date time.Time) bool {
		options.CurrentTime = date
		_, err := chain[0].Verify(options)
		return err == nil
	})
}

// Describe names a certificate. The fingerprint tells two CAs with the same name apart.
func Describe(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return fmt.Sprintf("%q (%x)", cmp.Or(c.Subject.CommonName, c.Subject.String()), sum[:4])
}

func describeAll(cas []*x509.Certificate) string {
	var names []string
	for _, c := range cas {
		names = append(names, Describe(c))
	}
	return strings.Join(names, " and ")
}

// without returns the certificates of a list that are not in another list, each once.
func without(list, other []*x509.Certificate) (rest []*x509.Certificate) {
	for _, c := range list {
		if !slices.ContainsFunc(other, c.Equal) && !slices.ContainsFunc(rest, c.Equal) {
			rest = append(rest, c)
		}
	}
	return rest
}
