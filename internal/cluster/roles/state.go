package roles

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// State is how well a role fits the CAs of a node.
type State struct {
	Role    string
	Missing int       // CAs of the node that the role lacks
	Expires time.Time // when the first of its certificates expires
}

// States compares each role with the CAs that a node trusts, and with the node's own chain, which may be empty.
func (all Roles) States(ofNode, chain []*x509.Certificate, now time.Time) []State {
	var states []State
	for _, r := range all.Ours {
		first := slices.MinFunc(r.CAs, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		s := State{Role: r.Name, Expires: first.NotAfter}
		if all.follows(r, ofNode) {
			for _, ca := range without(r.needs(ofNode), r.CAs) {
				// A role may trust only the root above a CA, or on purpose only an intermediate below it.
				related := func(c *x509.Certificate) bool {
					return ca.CheckSignatureFrom(c) == nil || c.CheckSignatureFrom(ca) == nil
				}
				if now.Before(ca.NotAfter) && !slices.ContainsFunc(r.CAs, related) {
					s.Missing++
				}
			}
			if r.ForMachines() && len(chain) > 0 && !accepts(r.CAs, chain) {
				s.Missing = max(s.Missing, 1)
			}
		}
		states = append(states, s)
	}
	return states
}

// needs returns none of a node's CAs for a role with a directory's login CA, which it trusts in place of every root.
func (r Role) needs(ofNode []*x509.Certificate) []*x509.Certificate {
	if hasLoginCA := certificates.EscrowOf(r.CAs...).Generation != ""; hasLoginCA {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(ofNode), func(ca *x509.Certificate) bool {
		return slices.Contains(ca.Subject.OrganizationalUnit, NoLoginsUnit)
	})
}

// NoLoginsUnit is the organizational unit of a root CA that no role needs.
const NoLoginsUnit = "strongroom:no-logins"

// MarshalJSON shows the roles without the text of their certificates.
func (all Roles) MarshalJSON() ([]byte, error) {
	type ca struct {
		Subject string    `json:"subject"`
		SHA256  string    `json:"sha256"`
		Expires time.Time `json:"expires"`
	}
	type role struct {
		Name     string   `json:"name"`
		Policies []string `json:"policies"`
		Names    []string `json:"names"`
		CAs      []ca     `json:"cas"`
	}
	shown := []role{}
	for _, r := range all.Ours {
		one := role{Name: r.Name, Policies: r.Policies, Names: append([]string{}, r.Names...)}
		for _, c := range r.CAs {
			one.CAs = append(one.CAs, ca{c.Subject.String(), fmt.Sprintf("%x", sha256.Sum256(c.Raw)), c.NotAfter.UTC()})
		}
		shown = append(shown, one)
	}
	return json.Marshal(map[string]any{"schema": "strongroom.roles/v1", "mount": all.Mount, "roles": shown})
}
