package onlab

import (
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/machines"
)

const containersFile = "container.hcl"

// Containers is the platform "container".
type Containers struct{}

// Name implements [road.Platform].
func (Containers) Name() string { return control.Container }

// Questions implements [road.Platform].
func (Containers) Questions() []road.Question { return nil }

// Recognizes implements [road.Platform].
func (Containers) Recognizes(dir road.Directory) bool {
	_, err := os.Stat(dir.Path(containersFile))
	return err == nil
}

// Draft implements [road.Platform].
func (Containers) Draft(s road.Settings) (road.Draft, error) {
	return draft(s, machines.Layout{File: containersFile, Image: road.ImageDraft{Platform: control.Container}})
}

// Open implements [road.Platform].
func (Containers) Open(dir road.Directory) (road.Site, error) {
	lab, err := Open(dir)
	if err != nil {
		return nil, err
	}
	s, err := lab.open(containersFile, nspawn(lab))
	if err != nil {
		return nil, err
	}
	for _, m := range s.Written.Machines {
		if m.Config.Network != nil {
			return nil, hints.With(fmt.Errorf("%s: %s: a container cannot have a network block", s.Written.Path, m.Name),
				"remove the block, because the lab sets the network up; to try it, use the platform lab")
		}
	}
	return containerSite{s}, nil
}

type containerSite struct{ site }

func (s containerSite) Cluster() road.Cluster {
	cluster := s.site.Cluster()
	cluster.InContainers = true
	return cluster
}
