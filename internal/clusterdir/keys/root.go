package keys

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// The root CA changes in three steps: a second CA is added, it signs once all clients trust it, and the old CA is removed
// once no node needs it.

// hasNextRoot reports whether a second root CA is ready that no former admin knows.
func (g *grants) hasNextRoot(dir clusterdir.Directory, key *keyfile.Key) bool {
	_, missing := os.Stat(dir.Path(nextRootKey))
	return missing == nil && len(g.exposures(dir, key, NextCA)) == 0
}

func (g *grants) isRetired(c *x509.Certificate) bool {
	return slices.Contains(g.RetiredCAs, fingerprintOfCA(c))
}

func (g *grants) trustsRetiredRoot(dir clusterdir.Directory) bool {
	cas, _, _ := pki.ReadCertificates(dir.Path(clusterdir.ClusterCA)) // Every connection reports the error.
	return slices.ContainsFunc(cas, g.isRetired)
}

// addNextRoot writes the key last, because that file says that the CA is ready.
func (e *editor) addNextRoot() error {
	pair, err := pki.NewNextRoot(commonName(e.Directory, "CA "+rand.Text()[:6]), time.Now().Add(caLifetime))
	if err != nil {
		return err
	}
	next, err := pair.CA()
	if err != nil {
		return err
	}
	present, err := pki.OpenRoot(e.dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	next, err = next.Constrained(present.Nodes)
	if err != nil {
		return err
	}
	abandoned, missing := pki.OpenFile(e.dir.Path(nextRootKey))
	isAbandoned := func(c *x509.Certificate) bool { return missing == nil && abandoned.HasKeyOf(c) && !present.HasKeyOf(c) }
	err = e.editBundle(clusterdir.ClusterCA, func(cas []*x509.Certificate) []*x509.Certificate {
		return append(slices.DeleteFunc(cas, isAbandoned), next.Certificate)
	})
	if err != nil {
		return err
	}
	return e.writeCA(nextRootKey, next)
}

// checkNextRootIsSigned keeps a change of the root CA from shutting out the clients that trust only the company's CA.
func checkNextRootIsSigned(dir clusterdir.Directory) error {
	present, err := pki.OpenRoot(dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	next, err := pki.OpenFile(dir.Path(nextRootKey))
	if err != nil {
		return err
	}
	cross := pki.ReadCross(dir.Path(clusterdir.KeysDir), next.Certificate)
	if cross.Err != nil || len(cross.Chain) > 0 {
		return cross.Err
	}
	if present.Cross.Err == nil && len(present.Cross.Chain) == 0 {
		return nil
	}
	request := hints.Quote("imagebuild", "certificate", "request", "--key", dir.Path(nextRootKey), "--output", "next-ca.csr")
	return hints.With(errors.New("the company's CA has signed the present root CA, but not the second one"),
		"run "+request+", and add the answer to "+dir.Path(CrossFolder)+"; or delete that folder")
}

// ConstrainRootAgain returns the step that lets the root CA of a cluster which has never started certify further names. The
// key stays, and so does a company's certificate for it.
func ConstrainRootAgain(dir clusterdir.Directory, v clusterdir.View) clusterdir.Step {
	file := dir.Path(clusterdir.ClusterCA)
	title := "Constrain the root CA to the nodes' present names. Whoever has got " + file + " already needs it again."
	return clusterdir.Step{Title: title, Do: func(context.Context) error {
		present, err := pki.OpenRoot(dir.Path(clusterdir.KeysDir))
		if err != nil {
			return err
		}
		root, err := present.Constrained(present.Nodes)
		if err != nil {
			return err
		}
		err = edit(dir, func(e *editor) error {
			return e.editBundle(clusterdir.ClusterCA, func(cas []*x509.Certificate) []*x509.Certificate {
				return slices.Insert(slices.DeleteFunc(cas, root.HasKeyOf), 0, root.Certificate)
			})
		})
		if err != nil {
			return err
		}
		return acceptOwnCAs(dir, v)
	}}
}

// acceptOwnCAs spares the admin who has added a CA from confirming it.
func acceptOwnCAs(dir clusterdir.Directory, v clusterdir.View) error {
	cas, err := text.ReadFile(dir.Path(clusterdir.ClusterCA))
	if err != nil || v.Session == nil {
		return err
	}
	return v.Session.SaveClusterCA(cas)
}

// changeRoot makes a CA the root. The login CA keeps the old key, which the logins of an older backup require.
func (e *editor) changeRoot(next pki.CA) error {
	old, err := pki.OpenRoot(e.dir.Path(clusterdir.KeysDir))
	if err != nil {
		return err
	}
	if !old.HasKeyOf(next.Certificate) {
		e.RetiredCAs = append(e.RetiredCAs, fingerprintOfCA(old.Certificate))
	}
	if err := e.save(); err != nil {
		return err
	}
	if err := e.replaceLoginCA(); err != nil {
		return err
	}
	err = e.editBundle(clusterdir.ClusterCA, func(cas []*x509.Certificate) []*x509.Certificate {
		return slices.Insert(slices.DeleteFunc(cas, next.HasKeyOf), 0, next.Certificate)
	})
	if err != nil {
		return err
	}
	if err := e.writeCA(rootKey, next); err != nil {
		return err
	}
	return os.RemoveAll(e.dir.Path(nextRootKey))
}

// RemoveRetiredRoot returns the step that ends a change of the root CA, if one is due. The caller has checked that no node
// needs the old CA.
func RemoveRetiredRoot(r *clusterdir.Run) ([]clusterdir.Step, error) {
	p, err := newPlanner(r)
	if err != nil || p.key == nil || !p.trustsRetiredRoot(r.Dir) || p.signsWithRetiredRoot() {
		return nil, err
	}
	remove := func(cas []*x509.Certificate) []*x509.Certificate { return slices.DeleteFunc(cas, p.isRetired) }
	title := "Remove the old root CA from " + r.Dir.Path(clusterdir.ClusterCA) + ". Have all clients remove it too."
	return []clusterdir.Step{p.step(title, func(e *editor) error { return e.editBundle(clusterdir.ClusterCA, remove) })}, nil
}

// signsWithRetiredRoot reports whether a change of the root CA was interrupted or reverted. Only an admin can tell.
func (p *planner) signsWithRetiredRoot() bool {
	if p.key == nil {
		return false
	}
	root, err := pki.OpenRoot(p.run.Dir.Path(clusterdir.KeysDir))
	return err != nil || p.isRetired(root.Certificate)
}
