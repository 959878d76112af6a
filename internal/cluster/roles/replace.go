package roles

import (
	"bytes"
	"crypto/x509"
	"slices"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// Replacement describes the change from one set of CAs to another.
type Replacement struct {
	// ForAll is trusted by each role that has a former CA.
	ForAll *x509.Certificate
	// ForMachines is trusted too by those of them with which the nodes log in. It may be nil.
	ForMachines *x509.Certificate
	IsFormer    func(*x509.Certificate) bool
}

func (r Role) hasKeyOf(ca *x509.Certificate) bool {
	return slices.ContainsFunc(r.CAs, func(c *x509.Certificate) bool {
		return bytes.Equal(c.RawSubjectPublicKeyInfo, ca.RawSubjectPublicKeyInfo)
	})
}

// Concerns reports whether a role has a former CA or its successor.
func (c Replacement) Concerns(r Role) bool {
	return !r.pinned() && (slices.ContainsFunc(r.CAs, c.IsFormer) || r.hasKeyOf(c.ForAll))
}

// Begin plans to add the new CAs.
func (c Replacement) Begin(all Roles) Plan {
	var p Plan
	for _, r := range all.Ours {
		wanted := []*x509.Certificate{c.ForAll}
		if r.ForMachines() && c.ForMachines != nil {
			wanted = append(wanted, c.ForMachines)
		}
		missing := slices.DeleteFunc(wanted, r.hasKeyOf)
		if c.Concerns(r) && len(missing) > 0 {
			p.add("role "+r.Name, "add the CA "+describeAll(missing), update(all.Mount, r, map[string]any{"certificate": r.with(missing)}))
		}
	}
	return p
}

// Finish plans to remove the former CAs from the roles that have the new one.
func (c Replacement) Finish(all Roles) Plan {
	var p Plan
	for _, r := range all.Ours {
		rest := slices.DeleteFunc(slices.Clone(r.CAs), c.IsFormer)
		if r.hasKeyOf(c.ForAll) && len(rest) < len(r.CAs) {
			p.add("role "+r.Name, "remove the CA "+describeAll(without(r.CAs, rest)),
				update(all.Mount, r, map[string]any{"certificate": string(certificates.Encode(rest))}))
		}
	}
	return p
}
