package keys

import (
	"fmt"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Recover returns the step that adds the keys of an escrow to this copy. They become earlier keys of a new generation, which
// reach the cluster and open its backups. Nothing new is encrypted to them, because a former admin could forge an escrow.
func Recover(r *clusterdir.Run, found certificates.Escrow) (clusterdir.Step, error) {
	content, key, err := openEscrow(r, found)
	if err != nil {
		return clusterdir.Step{}, fmt.Errorf("open the cluster's later keys: %w", err)
	}
	root, err := content.openRoot(key)
	if err != nil {
		return clusterdir.Step{}, err
	}
	p, err := newPlanner(r)
	if err != nil {
		return clusterdir.Step{}, err
	}
	p.Former = append(p.Former, content.Former...)
	title := "Take the keys that this copy lacks from the cluster."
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
