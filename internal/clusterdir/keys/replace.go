package keys

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// Replace returns the step for [clusterdir.Options.ReplaceKey], or none if an earlier run has done it.
func Replace(r *clusterdir.Run, v clusterdir.View) ([]clusterdir.Step, error) {
	p, err := newPlanner(r)
	if err != nil {
		return nil, err
	}
	hasNext := p.hasNextRoot(r.Dir, p.key)
	hasNewImageKeys := len(WithRetiredImage(r.Dir, v)) > 0 && len(p.exposures(r.Dir, p.key, ImageKeys)) == 0
	switch which := r.Options.ReplaceKey; {
	case which == ImageKeys && hasNewImageKeys:
	case which == ImageKeys && len(v.Nodes) == 1:
		return nil, hints.With(errors.New("new keys for the image require new machines, and the only machine cannot be replaced"),
			"add machines first, and run "+r.Dir.Command("up"))
	case which == ImageKeys:
		return []clusterdir.Step{p.imageStep(v)}, nil
	case which == NextCA && !hasNext:
		return []clusterdir.Step{p.nextRootStep(v)}, nil
	case which == RootCA && hasNext:
		return []clusterdir.Step{p.rootStep()}, nil
	case which == RootCA && !p.trustsRetiredRoot(r.Dir):
		return nil, hints.With(errors.New("there is no second root CA to change to"),
			"leave the flag out if the change is done; to begin one, run "+replaceCommand(r.Dir, NextCA))
	}
	return nil, nil
}

func replaceCommand(dir clusterdir.Directory, which string) string {
	return dir.Command("up", "--replace-key", which)
}

func (p *planner) nextRootStep(v clusterdir.View) clusterdir.Step {
	file := p.run.Dir.Path(clusterdir.ClusterCA)
	return p.step("Add a second root CA to "+file+". Everybody else has to accept it at their next command.", func(e *editor) error {
		if err := e.addNextRoot(); err != nil {
			return err
		}
		return acceptOwnCAs(e.dir, v)
	})
}

func (p *planner) rootStep() clusterdir.Step {
	admins := adminsOf(p.people)
	title := "Change to the second root CA. CLIENTS THAT DO NOT TRUST IT WILL FAIL. Make a new directory key for " + listPeople(admins) + "."
	step := p.step(title, func(e *editor) error {
		next, err := pki.OpenFile(e.dir.Path(nextRootKey))
		if err != nil {
			return err
		}
		return e.newGeneration(admins, &next)
	})
	step.Check = func(context.Context) error { return checkNextRootIsSigned(p.run.Dir) }
	return step
}

func (p *planner) imageStep(v clusterdir.View) clusterdir.Step {
	const title = "Make new keys for images, seeds, Secure Boot and disks. No present machine accepts an image with these keys, " +
		"so EACH MACHINE HAS TO BE REPLACED before the next upgrade."
	return p.step(title, func(e *editor) error {
		for _, n := range v.Nodes {
			if n.RootHash() != "" && !slices.Contains(e.RetiredImages, n.RootHash()) {
				e.RetiredImages = append(e.RetiredImages, n.RootHash())
			}
		}
		return e.replaceImageKeys()
	})
}

func (e *editor) replaceImageKeys() error {
	s := &Set{key: e.key, Files: map[string][]byte{}}
	if err := s.addImageKeys(e.Directory); err != nil {
		return err
	}
	recovery, err := agekey.Generate()
	if err != nil {
		return err
	}
	if err := e.prependAgeKeys(clusterdir.RecoveryKey, clusterdir.RecoveryPublicKey, recovery); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(s.Files)) {
		if err := e.write(name, s.Files[name]); err != nil {
			return err
		}
	}
	return nil
}

// WithRetiredImage returns the nodes that trust only replaced keys, and so cannot be upgraded in place.
func WithRetiredImage(dir clusterdir.Directory, v clusterdir.View) []clusterdir.Node {
	g, err := readGrants(dir)
	if err != nil {
		return nil // [Plan] reports it.
	}
	return v.Select(func(n clusterdir.Node) bool { return slices.Contains(g.RetiredImages, n.RootHash()) && v.Describes(n) })
}
