package shares

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// Refusal is a change of the directory's people after which too few of them could open their shares.
type Refusal struct {
	Err error
	// Admitted are the holders who get their grants all the same, because the rekey needs them.
	Admitted []keys.Person
}

// CheckKeyChange compares the people who have grants with those whom the directory names. The result is zero if the
// change may be applied.
func (s *State) CheckKeyChange() (Refusal, error) {
	record, err := s.dir.Record()
	if err != nil {
		return Refusal{}, err
	}
	exists := record.ClusterID != "" || s.view.Serves() || slices.ContainsFunc(s.view.Nodes, clusterdir.Node.AwaitsHolders)
	all := s.present()
	if s.hasOnlyAdoptedShares(all) {
		return Refusal{}, nil
	}
	granted, named, err := keys.Changes(s.dir)
	if err != nil {
		return Refusal{}, err
	}
	if !exists {
		return Refusal{Err: s.checkFirstHolders(granted, named)}, nil
	}
	roster := all.rosterWithKeys(granted)
	if len(roster.Holders) == 0 {
		roster = s.assumedRoster(granted, named)
	}
	before := all.usableBy(granted, roster)
	after := all.usableBy(named, roster)
	losesThreshold := len(before) >= roster.Threshold && len(after) < roster.Threshold
	if !losesThreshold {
		return Refusal{}, nil
	}
	lost := slices.DeleteFunc(before, func(name string) bool { return slices.Contains(after, name) })
	problem := fmt.Errorf("the change in %s would leave %d of the %d required key shares, because it drops the keys that open the shares of %s",
		s.dir.Path(clusterdir.KeysDir), len(after), roster.Threshold, list(lost))
	remedy := "first run " + s.dir.Command("rekey start") + ", which those holders approve with their earlier keys; " +
		"a holder with both keys runs " + s.moveCommand() + " instead; otherwise put the earlier public keys back into keys/holders, " +
		"and if their private keys are lost, restart no server: see imagebuild help too-few-shares"
	return Refusal{hints.With(problem, remedy), s.admissible(granted, named, roster)}, nil
}

// checkFirstHolders refuses first shares that would all be required only because holders were deleted after init.
func (s *State) checkFirstHolders(granted, named []keys.Person) error {
	before := s.assumedRoster(granted, named)
	requiresAll := s.roster.Threshold > 0 && len(s.roster.Holders) == s.roster.Threshold
	if !requiresAll || !before.SurvivesLoss() {
		return nil
	}
	return hints.With(fmt.Errorf("after the change in %s, every holder would be required, so one lost key could lose all data", s.dir.Path(clusterdir.KeysDir)),
		fmt.Sprintf("add a holder to keys/holders; to accept that risk, write a new directory with imagebuild init --threshold %d", s.roster.Threshold))
}

// rosterWithKeys adds the keys that the first shares of a cloud do not list. Each is the holder's granted key, unless the
// envelopes show otherwise.
func (all set) rosterWithKeys(granted []keys.Person) keyshares.Roster {
	roster := all.roster()
	roster.Holders = slices.Clone(roster.Holders)
	for i, h := range roster.Holders {
		copies := all.of(h.Name)
		for _, p := range granted {
			mayOpen := len(copies) == 0 || len(copies.forKey(p.Key)) > 0
			if h.Key == "" && p.Name == h.Name && mayOpen {
				roster.Holders[i].Key = p.Key
			}
		}
	}
	return roster
}

// assumedRoster is for a directory that knows no envelope that lists the holders.
func (s *State) assumedRoster(granted, named []keys.Person) keyshares.Roster {
	for _, first := range derived.FactsOf(s.run).FirstShares {
		if s.Required.Rekey == "" && first.Roster.Validate() == nil {
			return first.Roster
		}
	}
	var roster keyshares.Roster
	leaving := without(granted, named)
	for _, p := range granted {
		mayHaveBeenHolder := p.Role == operator.Admin && slices.Contains(leaving, p) // A grant records only the strongest role.
		if p.Role == operator.Holder || s.roster.KeyOf(p.Name) != "" || mayHaveBeenHolder {
			roster.Holders = append(roster.Holders, keyshares.Holder{Name: p.Name, Key: p.Key})
		}
	}
	roster.Threshold = cmp.Or(s.threshold, s.roster.Threshold, roster.Majority())
	return roster
}

// usableBy returns the owners of the shares that some people could give to a node. A moved share needs a proof.
func (all set) usableBy(people []keys.Person, roster keyshares.Roster) []string {
	var owners []string
	for _, h := range roster.Holders {
		opens := func(p keys.Person) bool {
			copies := all.of(h.Name).forKey(p.Key)
			hasProof := len(copies) > 0 && !copies.lastProven().Proven.IsZero()
			return p.Role.Includes(operator.Holder) && (p.Key == agekey.Bare(h.Key) || hasProof)
		}
		if slices.ContainsFunc(people, opens) {
			owners = append(owners, h.Name)
		}
	}
	return owners
}

// admissible returns all holders if enough shares remain while nobody is removed, and otherwise only the newcomers.
func (s *State) admissible(granted, named []keys.Person, roster keyshares.Roster) []keys.Person {
	holders := slices.DeleteFunc(slices.Clone(named), func(p keys.Person) bool { return s.roster.KeyOf(p.Name) == "" })
	untouched := without(granted, holders)
	if len(s.present().usableBy(slices.Concat(holders, untouched), roster)) >= roster.Threshold {
		return holders
	}
	return without(holders, granted)
}

// without compares people by their names.
func without(people, others []keys.Person) []keys.Person {
	return slices.DeleteFunc(slices.Clone(people), func(p keys.Person) bool {
		return slices.ContainsFunc(others, func(other keys.Person) bool { return strings.EqualFold(other.Name, p.Name) })
	})
}
