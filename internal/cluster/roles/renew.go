package roles

import (
	"crypto/x509"
	"slices"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// Renew plans to give the roles a CA's certificate in place of those for the same name and key that end sooner, and to
// remove the CAs that are spent. No role comes to trust another key.
func (all Roles) Renew(ca *x509.Certificate, isSpent func(*x509.Certificate) bool) Plan {
	var p Plan
	for _, r := range all.Ours {
		renewed := slices.Clone(r.CAs)
		for i, old := range r.CAs {
			if certificates.HaveSameSubjectAndKey(ca, old) && ca.NotAfter.After(old.NotAfter) {
				renewed[i] = ca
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
