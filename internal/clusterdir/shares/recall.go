package shares

import (
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// PlanRecalls admits the former holders without whom some data cannot be unsealed or rekeyed, and withdraws those whom it
// does not need. It changes nothing while the data's shares are unknown.
func (s *State) PlanRecalls(data raftdata.Keys) ([]clusterdir.Step, error) {
	all := s.setFor(data)
	if data.Digest == "" || len(all.roster().Holders) == 0 {
		return nil, nil
	}
	needed, err := s.neededFormerHolders(all)
	if err != nil {
		return nil, err
	}
	return keys.PlanRecalls(s.run, needed)
}

func (s *State) neededFormerHolders(all set) ([]keys.Person, error) {
	granted, named, err := keys.Changes(s.dir)
	if err != nil {
		return nil, err
	}
	present := slices.Concat(granted, named)
	roster := all.rosterWithKeys(present)
	usable := all.usableBy(present, roster)
	if len(usable) >= roster.Threshold {
		return nil, nil
	}
	var former []keys.Person
	for _, name := range roster.Names() {
		if copies := all.of(name); len(copies) > 0 && !slices.Contains(usable, name) {
			former = append(former, keys.Person{Name: name, Role: operator.Holder, Key: agekey.Bare(copies.lastProven().Recipient)})
		}
	}
	return former, nil
}

// Stored returns which shares the nodes' data requires, even if all are sealed. It is zero if they disagree.
func (s *State) Stored() raftdata.Keys {
	if s.Required.Digest != "" {
		return s.Required
	}
	var stored raftdata.Keys
	for _, n := range s.view.Nodes {
		own := n.Status.Shares.Required
		switch {
		case own.Digest == "":
		case stored.Digest != "" && own != stored:
			return raftdata.Keys{}
		default:
			stored = own
		}
	}
	return stored
}
