package shares

import (
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// set contains the accepted copies of one bootstrap or rekey, the most trusted first.
type set []keyshares.Copy

func (s *State) setFor(data raftdata.Keys) set { return keyshares.SetOf(s.known.accepted(), data) }

func (s *State) present() set { return s.setFor(s.Required) }

// roster is zero for an empty set, and has no holders if all shares were typed.
func (all set) roster() keyshares.Roster {
	if len(all) == 0 {
		return keyshares.Roster{}
	}
	return all[0].Roster()
}

func (all set) where(matches func(keyshares.Copy) bool) set {
	return slices.DeleteFunc(slices.Clone(all), func(c keyshares.Copy) bool { return !matches(c) })
}

func (all set) of(owner string) set {
	return all.where(func(c keyshares.Copy) bool { return c.Owner() == owner })
}

func (all set) forKey(key string) set {
	return all.where(func(c keyshares.Copy) bool { return c.IsFor(key) })
}

func (all set) countOwners() int {
	owners := map[string]bool{}
	for _, c := range all {
		owners[c.Owner()] = true
	}
	return len(owners)
}

// lastProven requires a set that is not empty.
func (all set) lastProven() keyshares.Copy {
	return slices.MaxFunc(all, func(a, b keyshares.Copy) int { return a.Proven.Compare(b.Proven) })
}

// ownerName returns the name under which a holder has got their share. It differs if their file was renamed since.
func (all set) ownerName(h keyshares.Holder) string {
	own := all.forKey(h.Key)
	if len(own) == 0 || len(own.of(h.Name)) > 0 {
		return h.Name
	}
	return own.lastProven().Owner()
}

// condition is the state of one holder's share.
type condition int

const (
	proven    condition = iota
	unproven            // the holder has not decrypted it recently
	unwritten           // the directory lacks it
	typed               // nothing shows that it is right
	movedAway           // the holder has last used another key than that of the directory
	stranded            // it is encrypted only to other keys
	missing             // at most the holder's computer has it
	notIssued           // the holder has joined later
)

// examine also returns the copy that the condition is about, if there is one.
func (s *State) examine(all set, h keyshares.Holder) (condition, keyshares.Copy) {
	owner := all.ownerName(h)
	owners := all.roster().Names()
	copies := all.of(owner)
	switch {
	case len(owners) > 0 && !slices.Contains(owners, owner):
		return notIssued, keyshares.Copy{}
	case len(copies) == 0:
		return missing, keyshares.Copy{}
	case len(copies.forKey(h.Key)) == 0:
		return stranded, copies.lastProven()
	}
	own := copies.forKey(h.Key).lastProven()
	switch {
	case copies.lastProven().Proven.After(own.Proven):
		return movedAway, copies.lastProven()
	case own.IsTyped():
		return typed, own
	case time.Since(own.Proven) > keyshares.ProofLifetime:
		return unproven, own
	case !s.isWritten(own):
		return unwritten, own
	}
	return proven, own
}

// Evidence says who could open some data with a copy of the directory and their present key.
type Evidence struct {
	Threshold int       // 0: no share of that data is known
	Proven    []string  // the holders
	Oldest    time.Time // of their proofs
	// Current means that the cluster requires the same shares, so that [State.Tasks] has the remedies.
	Current bool
}

// Enough reports whether the proven shares reach the threshold.
func (e Evidence) Enough() bool { return e.Threshold > 0 && len(e.Proven) >= e.Threshold }

// Evidence examines the shares that some data requires. Zero stands for the cluster's present data.
func (s *State) Evidence(data raftdata.Keys) Evidence {
	if data.Digest == "" {
		data = s.Required
	}
	all := s.setFor(data)
	e := Evidence{Threshold: all.roster().Threshold, Current: s.isCurrent(data)}
	counted := map[string]bool{}
	for _, h := range s.roster.Holders {
		condition, c := s.examine(all, h)
		if condition != proven || counted[c.Check] {
			continue
		}
		counted[c.Check] = true
		e.Proven = append(e.Proven, h.Name)
		if e.Oldest.IsZero() || c.Proven.Before(e.Oldest) {
			e.Oldest = c.Proven
		}
	}
	return e
}

// RestoreWarning says what it means for the holders if some data replaces the cluster's. It is empty if nothing changes.
func (s *State) RestoreWarning(data raftdata.Keys) string {
	e := s.Evidence(data)
	if e.Current {
		return ""
	}
	warning := "The backup requires other key shares than the cluster does now."
	if data.Shamir {
		warning += " AFTERWARDS ONLY THOSE SHARES UNSEAL A SERVER. All servers may seal themselves at once, so have their holders ready."
	}
	if e.Threshold == 0 {
		return warning + " The directory contains none of them."
	}
	return fmt.Sprintf("%s Present holders have recently proven %d of them, and the threshold is %d.", warning, len(e.Proven), e.Threshold)
}

func (s *State) isCurrent(data raftdata.Keys) bool {
	if present := s.present(); len(present) > 0 {
		return present[0].Fits(present[0].Cluster, data) == nil
	}
	return s.Required.Digest == "" || s.Required.Rekey == data.Rekey
}

// AwaitsFirstProofs reports whether the cluster is new, and too few of its holders have ever decrypted their shares.
func (s *State) AwaitsFirstProofs() bool {
	all := s.present()
	roster := all.roster()
	if len(roster.Holders) == 0 || all[0].Ceremony != "" {
		return false
	}
	opened := 0
	for _, owner := range roster.Names() {
		copies := all.of(owner)
		hasProof := len(copies) > 0 && !copies.lastProven().Proven.IsZero()
		wasUnfetched := slices.ContainsFunc(copies, func(c keyshares.Copy) bool { return c.Unfetched })
		if hasProof || !wasUnfetched { // An old envelope may have neither.
			opened++
		}
	}
	return opened < roster.Threshold
}
