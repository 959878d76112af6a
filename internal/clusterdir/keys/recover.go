package keys

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// Recover returns the step that adds the keys of an escrow to this copy. They become earlier keys of a new generation, which
// reach the cluster and open its backups. Nothing new is encrypted to them, because a former admin could forge an escrow.
func Recover(r *clusterdir.Run, found certificates.Escrow) (clusterdir.Step, error) {
	content, key, err := openEscrow(r, found)
	if err != nil {
		return clusterdir.Step{}, fmt.Errorf("open the cluster's later keys: %w", err)
	}
	p, err := newPlanner(r)
	if err != nil {
		return clusterdir.Step{}, err
	}
	root, err := p.recoveredRoot(content, key)
	if err != nil {
		return clusterdir.Step{}, err
	}
	p.Former = append(p.Former, content.Former...)
	title := "Take the keys that this copy lacks from the cluster."
	if root != nil {
		title += " CHANGE THE ROOT CA to " + describeCA(root.Certificate) + ", which must be the one that your clients trust."
	}
	var staying, leaving []Person
	for _, admin := range adminsOf(p.people) {
		if p.isFormer(admin.Key) {
			leaving = append(leaving, admin)
			title += " Delete " + admin.publicFile() + ", which is the key of a former admin."
		} else {
			staying = append(staying, admin)
		}
	}
	step := p.step(title+" Make a new directory key for "+listPeople(staying)+".", func(e *editor) error {
		if err := e.dismiss(content.Former, leaving); err != nil {
			return err
		}
		e.key = e.key.Merge(key)
		return e.newGeneration(staying, root)
	})
	return step, p.checkCallerStays(staying)
}

// recoveredRoot returns the root CA of an escrow, or nil if it is the present one. It is the only key that is used as it
// comes, so its sender must have had the present directory key, unless this copy trusts that CA already.
func (p *planner) recoveredRoot(content escrow, key keyfile.Key) (*pki.CA, error) {
	root, err := content.openRoot(key)
	if err != nil || root == nil {
		return nil, err
	}
	present, err := pki.OpenRoot(p.run.Dir.Path(clusterdir.KeysDir))
	if err != nil || present.HasKeyOf(root.Certificate) {
		return nil, err
	}

	file := p.run.Dir.Path(clusterdir.ClusterCA)
	cas, _, err := pki.ReadCertificates(file)
	if err != nil {
		return nil, err
	}
	isTrusted := slices.ContainsFunc(slices.DeleteFunc(cas, p.isRetired), root.HasKeyOf)
	_, hadPresentKey := key.At(keyfile.GenerationOf(p.recipient))
	if !isTrusted && !hadPresentKey {
		return nil, hints.With(
			fmt.Errorf("the cluster's later keys contain a root CA that a former admin could have made: %s", describeCA(root.Certificate)),
			"pull the directory; only if your clients trust that CA, add their copy of it to "+file)
	}
	return root, nil
}

func describeCA(c *x509.Certificate) string {
	return fmt.Sprintf("%q with the SHA-256 %x", c.Subject, sha256.Sum256(c.Raw))
}

// dismiss repeats the removals that another copy has made.
func (e *editor) dismiss(former []formerAdmin, listed []Person) error {
	for _, f := range former {
		e.addFormer(f)
	}
	for _, admin := range listed {
		if err := os.Remove(e.dir.Path(admin.publicFile())); err != nil {
			return err
		}
	}
	for _, granted := range slices.Clone(e.People) {
		if granted.Role != operator.Admin || !e.isFormer(granted.Key) {
			continue
		}
		e.remove(granted.Name)
		if err := e.deleteFile(granted.Person); err != nil {
			return err
		}
	}
	return e.beginGeneration()
}
