package keys

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// formerAdmin is a public key that has had the directory key, and is no longer an admin's.
type formerAdmin struct {
	// Name and Key are empty if the removal was recorded without them.
	Name string `json:"name,omitempty"`
	Key  string `json:"key,omitempty"` // a fingerprint
	// Generation is the last one of the directory key that it has got.
	Generation string `json:"generation"`
	// Moved means that its owner has used it to change to another key, so it was neither lost nor taken away.
	Moved bool `json:"moved,omitempty"`
	// Split lists who has got a part, if this entry stands for the former keys that together open a [split].
	Split keyshares.Roster `json:"split,omitzero"`
	// Knows are the fingerprints of the secrets that it opens.
	Knows []string `json:"knows,omitempty"`
}

func (f formerAdmin) hasKey(public string) bool { return f.Key == fingerprint([]byte(public)) }

func (f formerAdmin) knowsAny(fingerprints ...string) bool {
	return slices.ContainsFunc(fingerprints, func(one string) bool { return slices.Contains(f.Knows, one) })
}

func (g *grants) addFormer(f formerAdmin) {
	isSame := func(other formerAdmin) bool {
		return other.Key == f.Key && other.Generation == f.Generation && other.Split.Equal(f.Split)
	}
	if !slices.ContainsFunc(g.Former, isSame) {
		g.Former = append(g.Former, f)
	}
}

func (g *grants) isFormer(public string) bool {
	return slices.ContainsFunc(g.Former, func(f formerAdmin) bool { return f.hasKey(public) })
}

// recordExposure notes which secrets each former admin opens.
func (e *editor) recordExposure() {
	for i, f := range e.Former {
		theirs, found := e.key.At(f.Generation)
		if !found {
			continue
		}
		for _, s := range listSecrets(e.dir) {
			f.Knows = append(f.Knows, s.privateFingerprints(e.dir, theirs)...)
		}
		slices.Sort(f.Knows)
		e.Former[i].Knows = slices.Compact(f.Knows)
	}
}

// exposure is a secret in use that former admins know.
type exposure struct {
	secret
	to []formerAdmin
}

// mayBeHostile is false for a moved key, which has [planner.movedKeyTasks], and for a split of which too few former keys are left.
func (g *grants) mayBeHostile(f formerAdmin) bool {
	if len(f.Split.Holders) == 0 {
		return !f.Moved
	}
	var people []Person
	for _, granted := range g.People {
		people = append(people, granted.Person)
	}
	return g.isExposed(f.Split, people)
}

// exposures returns those of a group.
func (g *grants) exposures(dir clusterdir.Directory, key *keyfile.Key, group string) []exposure {
	if len(g.Former) == 0 {
		return nil
	}
	var all []exposure
	for _, s := range listSecrets(dir) {
		if s.group != group || !s.isUsed(dir) {
			continue
		}
		present := s.fingerprints(dir, key)
		found := exposure{secret: s}
		for _, f := range g.Former {
			counts := group == derivedKeys || g.mayBeHostile(f)
			if counts && f.knowsAny(present...) {
				found.to = append(found.to, f)
			}
		}
		if len(found.to) > 0 {
			all = append(all, found)
		}
	}
	return all
}

// ownKey returns the directory key, or nil if the person cannot open it.
func ownKey(r *clusterdir.Run) *keyfile.Key {
	if _, role := r.Access.Person(); role != operator.Admin {
		return nil
	}
	key, err := keyfile.Open(r.Dir.Path(clusterdir.KeysDir))
	if err != nil {
		return nil
	}
	return &key
}

// checkReturns refuses a former admin's key that a revert or a merge has brought back.
func (p *planner) checkReturns() error {
	for _, admin := range adminsOf(p.people) {
		if p.isFormer(admin.Key) {
			file := p.run.Dir.Path(admin.publicFile())
			return hints.With(fmt.Errorf("%s contains the key of a former admin, perhaps after a revert or a merge", file),
				"restore the latest version of the file, or delete it; to trust this key again, delete the entry of "+
					admin.Name+" under former_admins in "+p.run.Dir.Path(grantsFile))
		}
	}
	return nil
}

func adminsOf(people []Person) []Person {
	return slices.DeleteFunc(slices.Clone(people), func(p Person) bool { return p.Role != operator.Admin })
}
