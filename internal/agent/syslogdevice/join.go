package syslogdevice

import (
	"bytes"
	"slices"
	"time"
)

// joiner restores the entries that Vault 2.2.2 and later send in several datagrams. The fragments have no numbers, and
// those of concurrent requests alternate. So the entry's line in the audit file shows which belong together. Only if the
// file lacks it, their syntax and their order decide.
type joiner struct {
	// emit gets each entry with the header of its first fragment, and the time of its last one.
	emit func(header, entry []byte, at time.Time)

	size      int // of a fragment that is not the last; zero until the server has cut an entry
	fragments []fragment
	patterns  []pattern
	open      []openEntry // the one that has waited longest is first
}

type fragment struct {
	header, text []byte
	shape        shape
	at           time.Time
}

// pattern has the shapes of the fragments into which the server would cut a line of the file.
type pattern struct {
	shapes []shape
	at     time.Time
}

// openEntry is an entry that the file lacks, and whose last fragment has not been found yet.
type openEntry struct {
	header, text []byte
	position     position
	begun, at    time.Time // of its first fragment, and of its latest one
}

func (j *joiner) isWaiting() bool { return len(j.fragments) > 0 || len(j.open) > 0 }

// waitsSince returns when the oldest entry began that has not been emitted.
func (j *joiner) waitsSince(now time.Time) time.Time {
	times := []time.Time{now}
	if len(j.fragments) > 0 {
		times = append(times, j.fragments[0].at)
	}
	for _, e := range j.open {
		times = append(times, e.begun)
	}
	return slices.MinFunc(times, time.Time.Compare)
}

func (j *joiner) receive(datagram []byte, now time.Time) {
	header, text := split(datagram)
	if len(text) == 0 {
		return // The entry has filled its fragments, and this is its newline.
	}
	isFull := len(text) == fragmentSize(header)
	mayBeCut := isFull || j.size > 0
	if !mayBeCut || isWholeJSON(text) {
		j.emit(header, text, now)
		return
	}
	if isFull {
		j.size = len(text)
	}
	j.fragments = append(j.fragments, fragment{header: bytes.Clone(header), text: bytes.Clone(text), shape: shapeOf(text), at: now})
}

// see takes a line of the file, without its newline.
func (j *joiner) see(line []byte, now time.Time) {
	if j.size == 0 || len(line) <= j.size || len(j.patterns) >= maxUnmatched {
		return
	}
	p := pattern{at: now}
	for text := range slices.Chunk(line, j.size) {
		p.shapes = append(p.shapes, shapeOf(text))
	}
	j.patterns = append(j.patterns, p)
}

// settle emits the entries that the file contains, and those of the others whose fragments were received until a time.
// It returns the number of entries that the server has begun until then, and has not finished.
func (j *joiner) settle(until time.Time) (unfinished int) {
	j.joinByPatterns()
	isDue := func(f fragment) bool { return !f.at.After(until) }
	for _, f := range j.fragments {
		if isDue(f) {
			j.joinBySyntax(f)
		}
	}
	j.fragments = slices.DeleteFunc(j.fragments, isDue)
	before := len(j.open)
	j.open = slices.DeleteFunc(j.open, func(e openEntry) bool {
		mayContinue := len(j.fragments) > 0 && j.fragments[0].at.Sub(e.at) <= grace
		return !e.at.After(until) && !mayContinue
	})
	return before - len(j.open)
}

// forget drops the lines of the file that were seen before a time.
func (j *joiner) forget(before time.Time) {
	j.patterns = slices.DeleteFunc(j.patterns, func(p pattern) bool { return p.at.Before(before) })
}

func (j *joiner) joinByPatterns() {
	free := map[shape][]*fragment{}
	for i := range j.fragments {
		f := &j.fragments[i]
		free[f.shape] = append(free[f.shape], f)
	}
	var unmatched []pattern
	for _, p := range j.patterns {
		if !p.isAmong(free) {
			unmatched = append(unmatched, p)
			continue
		}
		header := free[p.shapes[0]][0].header
		var entry []byte
		var last time.Time
		for _, s := range p.shapes {
			f := free[s][0]
			free[s] = free[s][1:]
			entry = append(entry, f.text...)
			last = f.at
			f.text = nil
		}
		j.emit(header, entry, last)
	}
	j.patterns = unmatched
	j.fragments = slices.DeleteFunc(j.fragments, func(f fragment) bool { return f.text == nil })
}

func (p pattern) isAmong(free map[shape][]*fragment) bool {
	needed := map[shape]int{}
	for _, s := range p.shapes {
		needed[s]++
		if needed[s] > len(free[s]) {
			return false
		}
	}
	return true
}

// joinBySyntax gives a fragment to the first entry that it can continue, or begins an entry with it.
func (j *joiner) joinBySyntax(f fragment) {
	isLast := len(f.text) != j.size
	entry := openEntry{header: f.header, begun: f.at}
	if i := slices.IndexFunc(j.open, func(e openEntry) bool { return e.accepts(f.text, isLast) }); i >= 0 {
		entry = j.open[i]
		j.open = slices.Delete(j.open, i, i+1)
	}
	entry.text = append(entry.text, f.text...)
	entry.position = entry.position.after(f.text)
	entry.at = f.at
	if isLast || entry.position.isComplete() {
		j.emit(entry.header, entry.text, f.at)
		return
	}
	j.open = append(j.open, entry)
}

func (e openEntry) accepts(text []byte, isLast bool) bool {
	if e.position.isInvalid {
		return true // It is not in JSON, so only the order remains.
	}
	end := e.position.after(text)
	return end.isComplete() || !end.isInvalid && !isLast
}
