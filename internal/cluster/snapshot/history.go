package snapshot

import (
	"cmp"
	"slices"
	"time"
)

// This file determines the order and the age of backups without trusting any clock. The dates in a sink come from the clocks of all nodes
// that were ever active, a directory has no clock of its own, and a store may share the nodes' wrong time server. The Raft index is no
// substitute, because it falls back when an earlier archive is restored into a new cluster. So each manifest continues the history that its
// sink contains: see [History].

// History is the place of an archive among the backups of its cluster in one sink. An old manifest has none.
type History struct {
	// Sequence is higher than that of every backup that the sink contained before. It is 0 if the sink could not be listed.
	Sequence uint64 `json:"sequence,omitempty"`
	// Jumps is the sum of all jumps of the date from one backup to the next, in seconds. A date minus Jumps is steady time: it never runs
	// backwards, and it stands still during a gap that the interval of the backups does not explain.
	Jumps int64 `json:"clock_jumps_seconds,omitempty"`
	// Unfinished lists the cluster's archives without a manifest, each with the steady time at which a backup first saw it.
	Unfinished map[string]int64 `json:"unfinished,omitempty"`
}

const (
	// maxSkew is how far a date may lie in the future before it counts as wrong.
	maxSkew = 10 * time.Minute
	// maxLate is by how much the timer and the upload may delay a backup before the gap counts as a jump of the clock.
	maxLate = time.Hour
	// maxUnfinished keeps a manifest smaller than maxManifest.
	maxUnfinished = 128
)

func inFuture(date, now time.Time) bool { return date.After(now.Add(maxSkew)) }

// steady returns the steady time of a backup, in seconds.
func (b backup) steady() int64 { return b.Taken.Unix() - b.Jumps }

// arrange sorts backups, the latest first. A backup without a sequence number first takes the place of the last numbered backup that it
// follows both by date and by Raft index.
func arrange(backups []backup) {
	numbered := slices.DeleteFunc(slices.Clone(backups), func(b backup) bool { return b.Sequence == 0 })
	for i := range backups {
		b := &backups[i]
		if b.Sequence != 0 || b.misdated {
			continue
		}
		for _, n := range numbered {
			if n.Sequence > b.Sequence && !n.Taken.After(b.Taken) && n.Content.Index <= b.Content.Index {
				b.Sequence, b.Jumps = n.Sequence, n.Jumps
			}
		}
	}
	trusted := func(b backup) int {
		if b.misdated {
			return 0
		}
		return 1
	}
	slices.SortFunc(backups, func(a, b backup) int {
		return cmp.Or(cmp.Compare(b.Sequence, a.Sequence), cmp.Compare(trusted(b), trusted(a)), b.Taken.Compare(a.Taken), cmp.Compare(b.Archive, a.Archive))
	})
}

// due reports whether the sink needs a backup. It does if the latest one may be misdated, because its age is then unknown.
func (v inventory) due(now time.Time, every time.Duration) bool {
	counted := v.counted()
	if len(counted) == 0 || now.Sub(counted[0].Taken) >= every {
		return true
	}
	return slices.ContainsFunc(v.own, func(b backup) bool { return b.misdated && b.Sequence >= counted[0].Sequence })
}

// jumps returns [History.Jumps] for a moment after the latest backup. A long gap may as well be an outage; archives are then kept longer.
func (v inventory) jumps(now time.Time, every time.Duration) int64 {
	if len(v.own) == 0 {
		return 0
	}
	last := v.own[0]
	gap, usual := now.Unix()-last.Taken.Unix(), int64((every+maxLate)/time.Second)
	switch {
	case gap >= 0 && gap <= usual:
		return last.Jumps
	case gap > usual && len(v.own) > 1 && last.Jumps > v.own[1].Jumps:
		// Backups that are always late must not stop the time, or nothing would ever expire.
		return last.Jumps + gap - usual
	}
	return last.Jumps + gap
}

// next returns the history of a new archive.
func (v inventory) next(m Manifest, every time.Duration) History {
	var last History
	if len(v.own) > 0 {
		last = v.own[0].History
	}
	h := History{Sequence: last.Sequence + 1, Jumps: v.jumps(m.Taken, every), Unfinished: map[string]int64{}}
	for _, name := range slices.Sorted(slices.Values(v.unfinished)) {
		if name != m.Archive && len(h.Unfinished) < maxUnfinished {
			h.Unfinished[name] = cmp.Or(last.Unfinished[name], m.Taken.Unix()-h.Jumps)
		}
	}
	return h
}
