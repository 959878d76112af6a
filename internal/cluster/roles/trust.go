package roles

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// CheckCAs refuses certificates that a role should not begin to trust.
func CheckCAs(cas []*x509.Certificate, now time.Time) error {
	for _, c := range cas {
		if !c.IsCA {
			return hints.With(fmt.Errorf("the certificate %s is not a CA", Describe(c)),
				"name the file with the certificate of the CA, not one that the CA has issued")
		}
	}
	if !anyValid(cas, now) {
		return fmt.Errorf("the CA %s has expired", describeAll(cas))
	}
	return nil
}

func anyValid(cas []*x509.Certificate, now time.Time) bool {
	return slices.ContainsFunc(cas, func(c *x509.Certificate) bool { return now.Before(c.NotAfter) })
}

// choose returns the roles with these names, or else all.
func (all Roles) choose(names []string) ([]Role, error) {
	var known []string
	for _, r := range all.Ours {
		known = append(known, r.Name)
	}
	if len(known) == 0 {
		return nil, hints.With(fmt.Errorf("no role of auth/%s grants a policy of Strongroom", all.Mount),
			"name another mount, as in `imagebuild roles trust --mount`, or create the roles with `imagebuild roles install`")
	}
	for _, name := range names {
		if !slices.Contains(known, strings.ToLower(name)) {
			return nil, fmt.Errorf("auth/%s has no role %q with a policy of Strongroom, want one of %s",
				all.Mount, name, strings.Join(known, ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(all.Ours), func(r Role) bool {
		return len(names) > 0 && !slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, r.Name) })
	}), nil
}

// Trust plans to add CAs to the named roles. Without names it takes all roles that trust the cluster's CA: a role with
// a CA of its own must not be opened to whoever can get a certificate for a node.
func (all Roles) Trust(cas []*x509.Certificate, names []string, now time.Time) (Plan, error) {
	var p Plan
	chosen, err := all.choose(names)
	if err := errors.Join(err, CheckCAs(cas, now)); err != nil {
		return p, err
	}
	for _, r := range chosen {
		switch missing := without(cas, r.CAs); {
		case len(missing) == 0:
		case r.pinned():
			p.note("The role %s is left alone, because it trusts a single certificate and no CA.", r.Name)
		case len(names) == 0 && !all.follows(r, nil):
			p.note("The role %s is left alone, because it has a CA of its own. To change it, name it, as in imagebuild roles trust --role %[1]s.", r.Name)
		default:
			p.add("role "+r.Name, "add the CA "+describeAll(missing),
				update(all.Mount, r, map[string]any{"certificate": r.with(missing)}))
		}
	}
	if len(all.Others) > 0 && len(names) == 0 {
		p.note("%s", all.othersNote())
	}
	return p, nil
}

func (all Roles) othersNote() string {
	const most = 10
	list := strings.Join(all.Others[:min(len(all.Others), most)], ", ")
	if len(all.Others) > most {
		list += fmt.Sprintf(" and %d more", len(all.Others)-most)
	}
	return "Roles without a policy of Strongroom are left alone: " + list + "."
}

// with returns the text of the role's certificates with further ones.
func (r Role) with(cas []*x509.Certificate) string {
	return strings.TrimRight(r.text, "\n") + "\n" + string(certificates.Encode(cas))
}

// Subject is somebody whose certificate has to keep its login.
type Subject struct {
	Name   string // "the member vault-1", "me.pem"
	Member bool   // it logs in with the roles for machines; otherwise with those for people
	Chain  []*x509.Certificate
}

// Distrust plans to remove CAs from the named roles, or else from all. It refuses if a holder would lose a login.
func (all Roles) Distrust(cas []*x509.Certificate, names []string, holders []Subject, now time.Time) (Plan, error) {
	var p Plan
	chosen, err := all.choose(names)
	if err != nil {
		return p, err
	}
	var people, lost []string
	for _, r := range chosen {
		rest := without(r.CAs, cas)
		dropped := without(r.CAs, rest)
		if len(dropped) == 0 {
			continue
		}
		if !anyValid(rest, now) || rest[0].IsCA != r.CAs[0].IsCA {
			return Plan{}, hints.With(fmt.Errorf("the role %s would be left without a valid CA", r.Name),
				"add the new CA first, with `imagebuild roles trust`")
		}
		for _, h := range holders {
			if h.Member == r.ForMachines() && accepts(r.CAs, h.Chain) && !accepts(rest, h.Chain) && !slices.Contains(lost, h.Name) {
				lost = append(lost, h.Name)
			}
		}
		if !r.ForMachines() {
			people = append(people, r.Name)
		}
		p.add("role "+r.Name, "remove the CA "+describeAll(dropped),
			update(all.Mount, r, map[string]any{"certificate": string(certificates.Encode(rest))}))
	}
	if len(lost) > 0 {
		return Plan{}, hints.With(fmt.Errorf("the CA is still in use by %s", strings.Join(lost, ", ")),
			"replace these certificates first: see imagebuild help new-ca")
	}
	if len(people) > 0 {
		p.note("People with a certificate of this CA lose these logins: %s.", strings.Join(people, ", "))
	}
	if len(all.Others) > 0 && len(names) == 0 {
		p.note("%s", all.othersNote())
	}
	return p, nil
}

// AffectsMembers reports whether [Roles.Distrust] needs the certificates of the members.
func (all Roles) AffectsMembers(cas []*x509.Certificate, names []string) bool {
	chosen, _ := all.choose(names) // Distrust reports the error
	return slices.ContainsFunc(chosen, func(r Role) bool { return r.ForMachines() && slices.ContainsFunc(cas, r.has) })
}
