package keys

import (
	"slices"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// Mismatch is a key that does not fit the rest of the directory, as after a bad merge.
type Mismatch struct {
	Reason string
	// Suspects are the files of which one is wrong.
	Suspects []string
}

// Mismatches compares the CAs and the signing keys with their public halves. Only an admin can tell. [Plan] reports what it
// cannot read, and package derived compares the age keys.
func Mismatches(r *clusterdir.Run) []Mismatch {
	p, err := newPlanner(r)
	if err != nil || p.key == nil {
		return nil
	}

	var all []Mismatch
	for _, s := range keyTable {
		if s.public == "" || isAgeKey(s.file) || p.matchesPublicHalf(s) {
			continue
		}
		upReplacesIt := s.group == derivedKeys && p.needsGeneration()
		if !upReplacesIt {
			all = append(all, Mismatch{s.file + " is not the key of " + s.public, []string{s.file, s.public}})
		}
	}
	if p.lacksLoginCA() {
		all = append(all, Mismatch{loginKey + " is missing or outdated", []string{loginKey}})
	}
	return all
}

func (p *planner) matchesPublicHalf(s secret) bool {
	published := s.publicFingerprints(p.run.Dir)
	isUnpublished := func(own string) bool { return !slices.Contains(published, own) }
	return !slices.ContainsFunc(s.privateFingerprints(p.run.Dir, *p.key), isUnpublished)
}

// lacksLoginCA reports whether the CA of a finished generation is gone. up cannot log in without it.
func (p *planner) lacksLoginCA() bool {
	if p.Generation != p.key.Generation() {
		return false
	}
	login, err := pki.OpenFile(p.run.Dir.Path(loginKey))
	return err != nil || certificates.EscrowOf(login.Certificate).Generation != p.Generation
}
