package shares

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// source is the best place in which an envelope was found. Anybody who can commit could encrypt a false share to a
// holder, so the directory counts least.
type source int

const (
	inDirectory source = iota
	provenInDirectory
	onThisComputer
	onNode
)

// maxClockSkew is how far the date of a proof may lie in the future.
const maxClockSkew = 24 * time.Hour

type entry struct {
	keyshares.Copy
	id     string
	source source
}

// collection merges the copies of all places. It has one entry for each ciphertext.
type collection []*entry

func (all collection) find(id string) *entry {
	for _, e := range all {
		if e.id == id {
			return e
		}
	}
	return nil
}

// add keeps the later proof of one envelope, and the better source's version of an envelope that was edited.
func (all *collection) add(c keyshares.Copy, from source) {
	if time.Until(c.Proven) > maxClockSkew {
		c.Proven = time.Time{}
	}
	e := all.find(c.ID())
	switch {
	case e == nil:
		*all = append(*all, &entry{c, c.ID(), from})
	case e.Fingerprint == c.Fingerprint:
		e.source = max(e.source, from)
		if c.Proven.After(e.Proven) {
			e.Proven = c.Proven
		}
		e.Unfetched = (e.Unfetched || c.Unfetched) && e.Proven.IsZero()
	case from > e.source:
		e.Copy = c
		e.source = from
	}
}

// byTrust puts the most trusted entry first. A share that is typed again corrects the earlier one.
func byTrust(a, b *entry) int {
	switch {
	case a.IsTyped() == b.IsTyped():
		return cmp.Or(cmp.Compare(b.source, a.source), b.Made.Compare(a.Made), strings.Compare(a.id, b.id))
	case a.IsTyped():
		return 1
	}
	return -1
}

// resolve returns the copies that may be used, the most trusted first, and the files of the directory that others
// contradict. If nothing decides between two such files, neither is used.
func (all collection) resolve() (accepted, disputed []keyshares.Copy) {
	isOverruled := func(e *entry) bool {
		return slices.ContainsFunc(accepted, func(c keyshares.Copy) bool { return c.Contradicts(e.Envelope) })
	}
	for _, e := range slices.SortedFunc(slices.Values(all), byTrust) {
		isRival := func(other *entry) bool {
			return other.source == e.source && !other.IsTyped() && other.Contradicts(e.Envelope) && !isOverruled(other)
		}
		mayBeForged := e.source < onThisComputer && !e.IsTyped()
		switch {
		case mayBeForged && (isOverruled(e) || slices.ContainsFunc(all, isRival)):
			disputed = append(disputed, e.Copy)
		case !isOverruled(e):
			accepted = append(accepted, e.Copy)
		}
	}
	return accepted, disputed
}

func (all collection) accepted() []keyshares.Copy {
	accepted, _ := all.resolve()
	return accepted
}

// lastProof returns the latest proof of a share, with any key.
func (all collection) lastProof(share keyshares.Envelope) time.Time {
	var last time.Time
	for _, e := range all {
		if e.Check == share.Check && e.Proven.After(last) {
			last = e.Proven
		}
	}
	return last
}

// prove dates a copy. The date follows all others of that share, so that it also says which key its holder uses now.
func (all collection) prove(c keyshares.Copy) {
	now := time.Now().UTC().Truncate(time.Second)
	if last := all.lastProof(c.Envelope); !now.After(last) {
		now = last.Add(time.Second)
	}
	if e := all.find(c.ID()); e != nil && e.Fingerprint == c.Fingerprint {
		e.Proof = keyshares.Proof{Fingerprint: c.Fingerprint, Proven: now}
	}
}

// isUpToDate reports whether a place with this proof needs nothing of a merged copy.
func isUpToDate(p keyshares.Proof, merged keyshares.Copy) bool {
	return p.Fingerprint == merged.Fingerprint && (merged.Proven.IsZero() || p.Proven.Equal(merged.Proven))
}
