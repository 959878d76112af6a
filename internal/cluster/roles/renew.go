package roles

import (
	"crypto/x509"
	"slices"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// Renew plans to replace each CA of the roles with a certificate for the same name and key that lasts longer, and to remove
// those that are spent. No role comes to trust another key.
func (all Roles) Renew(cas []*x509.Certificate, isSpent func(*x509.Certificate) bool) Plan {
	var p Plan
	for _, r := range all.Ours {
		renewed := slices.Clone(r.CAs)
		for i, old := range r.CAs {
			outlasts := func(c *x509.Certificate) bool {
				return certificates.HaveSameSubjectAndKey(c, old) && c.NotAfter.After(old.NotAfter)
			}
			if at := slices.IndexFunc(cas, outlasts); at >= 0 {
				renewed[i] = cas[at]
			}
		}
		renewed = slices.DeleteFunc(renewed, isSpent)
		if dropped := without(r.CAs, renewed); len(dropped) > 0 && len(renewed) > 0 {
			p.add("role "+r.Name, "replace the CA "+describeAll(dropped),
				update(all.Mount, r, map[string]any{"certificate": string(certificates.Encode(renewed))}))
		}
	}
	return p
}
