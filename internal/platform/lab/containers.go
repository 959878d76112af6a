package lab

import (
	"fmt"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
)

const containersFile = "container.hcl"

// Containers is the platform "container".
type Containers struct{}

// Name implements [clusterdir.Platform].
func (Containers) Name() string { return control.Container }

// Questions implements [clusterdir.Platform].
func (Containers) Questions() []clusterdir.Question { return machines.BucketQuestions() }

// Recognizes implements [clusterdir.Platform].
func (Containers) Recognizes(dir clusterdir.Directory) bool {
	_, err := os.Stat(dir.Path(containersFile))
	return err == nil
}

// Draft implements [clusterdir.Platform].
func (Containers) Draft(s clusterdir.Settings) (clusterdir.Draft, error) {
	return draft(s, machines.Layout{File: containersFile, Server: shortRaftLog, Image: clusterdir.ImageDraft{Platform: control.Container}})
}

// Open implements [clusterdir.Platform].
func (Containers) Open(dir clusterdir.Directory) (clusterdir.Provider, error) {
	lab, err := Open(dir)
	if err != nil {
		return nil, err
	}
	s, err := lab.open(containersFile, nspawn(lab))
	if err != nil {
		return nil, err
	}
	for _, m := range s.Written.Machines {
		if !fitsContainer(m.Config.Network) {
			return nil, hints.With(fmt.Errorf("%s: %s: a container has no bond, VLAN or time server, and knows its port only as eth0", s.Written.Path, m.Name),
				`give ethernet "main" the block match { name = "eth0" }; to try the rest, use the platform lab`)
		}
	}
	return containerProvider{s}, nil
}

// fitsContainer accepts no MAC address, because a network block means the permanent one, which a virtual port lacks.
func fitsContainer(n *netconf.Network) bool {
	if n == nil {
		return true
	}
	isOther := func(i netconf.Interface) bool {
		return i.Kind != netconf.KindEthernet || i.Match != netconf.Match{Name: "eth0"}
	}
	return len(n.NTPServers)+len(n.NTSServers) == 0 && !slices.ContainsFunc(n.Interfaces(), isOther)
}

type containerProvider struct{ provider }

func (s containerProvider) Cluster() clusterdir.Cluster {
	cluster := s.provider.Cluster()
	cluster.InContainers = true
	return cluster
}
