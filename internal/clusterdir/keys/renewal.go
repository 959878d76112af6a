package keys

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// This file renews the CAs of a directory with their own keys. Package lockout takes the result to the nodes and the roles.

// Renewals says until when the certificates from before the last renewals are valid. Others may still have them.
type Renewals struct {
	// FirstEnd is the earliest end of all that were ever renewed. A backup's login roles may contain any of them.
	FirstEnd time.Time `json:"first_end"`
	// RootEnd is the end of the previous certificate of the root CA, which clients may have.
	RootEnd time.Time `json:"root_end,omitzero"`
}

// PastRenewals is zero if no CA has been renewed, or the directory cannot be read.
func PastRenewals(dir clusterdir.Directory) Renewals {
	g, err := readGrants(dir)
	if err != nil {
		return Renewals{}
	}
	return g.Renewals
}

// RolesMayHaveExpired reports whether a CA that the login roles have once contained has expired. A server that has missed its
// renewal or its replacement then refuses all logins. Only an admin can tell.
func RolesMayHaveExpired(r *clusterdir.Run) bool {
	if !r.IsAdmin() {
		return false
	}
	if end := PastRenewals(r.Dir).FirstEnd; !end.IsZero() && time.Now().After(end) {
		return true
	}
	login, err := pki.OpenFile(r.Dir.Path(loginKey))
	return err == nil && slices.ContainsFunc(login.Earlier, func(ca pki.CA) bool { return time.Now().After(ca.Certificate.NotAfter) })
}

// authority is a CA and the files that contain its certificate.
type authority struct {
	name   string
	key    string
	bundle string // empty if the CA has no public file
}

var authorities = []authority{
	{"the root CA", rootKey, clusterdir.ClusterCA},
	{"the second root CA", nextRootKey, clusterdir.ClusterCA},
	{"the operators' CA", operatorKey, clusterdir.OperatorCA},
	{"the login CA", loginKey, ""},
}

// open returns the CA, and the earliest end among its stored certificates.
func (a authority) open(dir clusterdir.Directory) (ca pki.CA, end time.Time, err error) {
	ca, err = a.openKey(dir)
	if err != nil {
		return ca, end, err
	}
	end = ca.Certificate.NotAfter
	for _, file := range []string{a.key, cmp.Or(a.bundle, a.key)} {
		stored, _, _ := pki.ReadCertificates(dir.Path(file)) // The root's key may come without its certificate.
		for _, c := range stored {
			if ca.HasKeyOf(c) && c.NotAfter.Before(end) {
				end = c.NotAfter
			}
		}
	}
	return ca, end, nil
}

func (a authority) openKey(dir clusterdir.Directory) (pki.CA, error) {
	if a.key != rootKey {
		return pki.OpenFile(dir.Path(a.key))
	}
	root, err := pki.OpenRoot(dir.Path(clusterdir.KeysDir))
	if err != nil {
		return pki.CA{}, err
	}
	return root.CA, nil
}

// Renewal is the work on the CAs that last much less long than new ones.
type Renewal struct {
	// Steps is empty if there are none.
	Steps []clusterdir.Step
	// IsDue means that one of them ends soon, and IsOverdue that it has expired.
	IsDue, IsOverdue bool
}

// PlanRenewal finds nothing unless the person is an admin, because only the keys tell which certificates are the directory's
// own. Each use of a CA reports if it cannot be read.
func PlanRenewal(r *clusterdir.Run) Renewal {
	p, err := newPlanner(r)
	if err != nil || p.key == nil {
		return Renewal{}
	}
	var shortLived []authority // They are renewed together, because the nodes' chains contain several of them.
	var sentences []string
	timeLeft := pki.DirectoryCALifetime
	for _, a := range authorities {
		_, end, err := a.open(r.Dir)
		if err != nil || time.Until(end) > pki.DirectoryCALifetime/2 {
			continue
		}
		shortLived = append(shortLived, a)
		sentences = append(sentences, a.describeRenewal(r.Dir, end))
		timeLeft = min(timeLeft, time.Until(end))
	}
	if len(shortLived) == 0 {
		return Renewal{}
	}
	step := p.step(strings.Join(sentences, " "), func(e *editor) error { return e.renew(shortLived) })
	return Renewal{Steps: []clusterdir.Step{step}, IsDue: timeLeft <= pki.RenewalMargin, IsOverdue: timeLeft < 0}
}

func (a authority) describeRenewal(dir clusterdir.Directory, end time.Time) string {
	verb := "expires"
	deadline := "before then"
	if time.Now().After(end) {
		verb = "expired"
		deadline = "now"
	}
	sentence := "Renew " + a.name + " with the same key, because it " + verb + " on " + end.UTC().Format(time.DateOnly) + "."
	if a.bundle == clusterdir.ClusterCA {
		sentence += " ALL CLIENTS need the new " + dir.Path(a.bundle) + " " + deadline + "."
	}
	return sentence
}

func (e *editor) renew(due []authority) error {
	for _, a := range due {
		ca, end, err := a.open(e.dir)
		if err != nil {
			return err
		}
		if err := e.recordRenewal(a, end); err != nil {
			return err
		}
		ca, err = ca.Renewed(time.Now().Add(pki.DirectoryCALifetime))
		if err != nil {
			return err
		}
		if err := e.writeRenewed(a, ca); err != nil {
			return err
		}
	}
	return nil
}

// recordRenewal comes before the files change, because nothing else shows afterwards that the cluster may lack them.
func (e *editor) recordRenewal(a authority, end time.Time) error {
	if e.Renewals.FirstEnd.IsZero() || end.Before(e.Renewals.FirstEnd) {
		e.Renewals.FirstEnd = end
	}
	if a.key == rootKey {
		e.Renewals.RootEnd = end
	}
	return e.save()
}

// writeRenewed leaves a file alone that contains only the key.
func (e *editor) writeRenewed(a authority, ca pki.CA) error {
	withKey, _, _ := pki.ReadCertificates(e.dir.Path(a.key))
	if slices.ContainsFunc(withKey, ca.HasKeyOf) {
		if err := e.writeCA(a.key, ca); err != nil {
			return err
		}
	}
	if a.bundle == "" {
		return nil
	}
	return e.editBundle(a.bundle, ca.InPlaceOfEarlier)
}
