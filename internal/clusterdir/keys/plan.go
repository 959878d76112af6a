package keys

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// planner compares the people of a directory with their grants.
type planner struct {
	*grants
	run       *clusterdir.Run
	people    []Person
	holders   keyshares.Roster
	recipient string
	key       *keyfile.Key        // nil unless an admin plans
	cas       []*x509.Certificate // of the operators
}

// Plan returns the steps for people who were added, changed or removed, and for certificates that are due. It needs no
// private key. Each title names the public key that will get a secret.
func Plan(r *clusterdir.Run) ([]clusterdir.Step, error) {
	p, err := newPlanner(r)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(p.checkRecipient(), p.checkReturns()); err != nil {
		return nil, err
	}
	// Grants come first, so that the directory has an admin after every interruption.
	var steps []clusterdir.Step
	for _, person := range p.people {
		if title := p.due(person); title != "" {
			steps = append(steps, p.step(title, func(e *editor) error { return e.admit(person) }))
		}
	}
	for _, old := range p.People {
		if !p.names(old.Name) && !old.Recalled {
			steps = append(steps, p.step(withdrawal(old), func(e *editor) error { return e.take(old.Person) }))
		}
	}
	steps = append(steps, p.exposureSteps()...)
	steps = append(steps, p.prometheusSteps()...)
	if p.needsGeneration() {
		steps = append(steps, p.replacement())
	}
	return append(steps, p.splitSteps()...), nil
}

func newPlanner(r *clusterdir.Run) (p *planner, err error) {
	p = &planner{run: r, key: ownKey(r)}
	p.grants, err = readGrants(r.Dir)
	if err != nil {
		return nil, err
	}
	p.people, err = readPeople(r.Dir)
	if err != nil {
		return nil, err
	}
	p.holders, err = Roster(r.Dir)
	if err != nil {
		return nil, err
	}
	p.recipient, err = keyfile.ReadRecipient(r.Dir.Path(clusterdir.KeysDir))
	if err != nil {
		return nil, err
	}
	p.cas, _, err = pki.ReadCertificates(r.Dir.Path(clusterdir.OperatorCA))
	if err != nil {
		return nil, err
	}
	return p, nil
}

// checkRecipient refuses a directory key that has been replaced. Only an interrupted replacement leaves a key that no grant
// names, and that replacement is still due.
func (p *planner) checkRecipient() error {
	if p.KeyExposed || slices.ContainsFunc(p.People, func(g Grant) bool { return g.DirectoryKey == p.recipient }) {
		return nil
	}
	return hints.With(fmt.Errorf("%s and %s name different directory keys, and a former admin may have the earlier one",
		p.run.Dir.Path(recipientFile), p.run.Dir.Path(grantsFile)), "restore the latest version of both files from version control")
}

func (p *planner) step(title string, change func(*editor) error) clusterdir.Step {
	return clusterdir.Step{Title: title, Do: func(context.Context) error { return edit(p.run.Dir, change) }}
}

// due returns the title of the step that a person needs, or "".
func (p *planner) due(person Person) string {
	old := p.of(person.Name)
	_, missing := os.Stat(p.run.Dir.Path(person.grantFile()))
	isGranted := old.Person == person && missing == nil && !old.Recalled
	switch {
	case person.Role == operator.Admin && isGranted && old.DirectoryKey == p.recipient:
		return ""
	case person.Role == operator.Admin:
		return fmt.Sprintf("Give the admin %s all private keys of the directory.", person)
	case !isGranted && person.Role == operator.Holder:
		return fmt.Sprintf("Give %s the certificate of a holder. Only imagebuild rekey gives out key shares.", person)
	case !isGranted && person.Role == operator.Fetcher:
		return fmt.Sprintf("Give %s the certificate of a fetcher, which downloads backups and audit logs, and cannot decrypt them.", person)
	case !isGranted && person.Role == clusterdir.Provisioner:
		return fmt.Sprintf("Give %s the certificates of a provisioner, which manages secrets engines, auth methods and policies.", person)
	case !isGranted:
		return fmt.Sprintf("Give %s the certificate of a reader.", person)
	case p.needsRenewal(old) && !p.isShutOut(old):
		return fmt.Sprintf("Renew the certificate of the %s %s.", person.Role, person)
	}
	return ""
}

func (p *planner) needsRenewal(g Grant) bool {
	if len(g.Certificates) == 0 {
		return true
	}
	if login, err := certificates.Parse([]byte(g.Login)); err == nil {
		roots, _, _ := pki.ReadCertificates(p.run.Dir.Path(clusterdir.ClusterCA)) // Every connection reports the error.
		if len(roots) > 0 && isEnding(login[0].NotAfter, roots[:1]) {
			return true
		}
	}
	return isEnding(g.Certificates[len(g.Certificates)-1].Expires, p.cas)
}

// isEnding reports whether a certificate is in its last year, and a new one would last longer.
func isEnding(end time.Time, cas []*x509.Certificate) bool {
	return time.Until(end) < renewalMargin && end.Before(certificates.FirstToExpire(cas).NotAfter)
}

func withdrawal(old Grant) string {
	title := fmt.Sprintf("Remove the %s %s from the directory.", old.Role, old.Name)
	if old.Role.Includes(operator.Holder) {
		title += " A key share stays valid until imagebuild rekey."
	}
	return title
}

// NeedsGeneration reports whether the steps of [Plan] replace keys that the cluster trusts.
func NeedsGeneration(r *clusterdir.Run) bool {
	p, err := newPlanner(r)
	return err == nil && p.needsGeneration()
}

func (p *planner) needsGeneration() bool {
	leaves := func(old Grant) bool {
		return old.Role == operator.Admin && !slices.ContainsFunc(p.people, func(now Person) bool { return now.isAdminWith(old.Key) })
	}
	lags := p.key != nil && p.lagsBehind(*p.key)
	return p.KeyExposed || slices.ContainsFunc(p.People, leaves) || lags || p.isReverted() || p.hasExposedSplit()
}

// isReverted reports whether a derived key is missing, or is an earlier one again.
func (p *planner) isReverted() bool {
	if p.Generation == "" {
		return false
	}
	for _, name := range []string{loginKey, clusterdir.BackupPublicKey} {
		if _, missing := os.Stat(p.run.Dir.Path(name)); missing != nil {
			return true
		}
	}
	return len(p.exposures(p.run.Dir, p.key, derivedKeys)) > 0
}

func (p *planner) replacement() clusterdir.Step {
	admins := adminsOf(p.people)
	title := "Make a new directory key for " + listPeople(admins) + ", new CAs for logins and operators, and a new backup key. " +
		"With an earlier copy, a former admin still opens the older backups and the other keys."
	step := p.step(title, func(e *editor) error { return e.newGeneration(admins, nil) })
	step.Check = func(context.Context) error { return p.checkCallerStays(admins) }
	return step
}

func (p *planner) checkCallerStays(admins []Person) error {
	name, _ := p.run.Access.Person()
	isCaller := func(admin Person) bool { return admin.Key == p.of(name).Key }
	if slices.ContainsFunc(admins, isCaller) {
		return nil
	}
	return hints.With(fmt.Errorf("the present key of %s would no longer be an admin's, and nobody can remove themselves", name),
		"have an admin who stays run the command, which also shows that their key works; if you are the only admin, add a second one first")
}
