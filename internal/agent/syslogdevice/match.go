package syslogdevice

import (
	"bytes"
	"time"

	"github.com/strongroom/strongroom/internal/agent/logs"
)

const (
	// grace is how long an entry may take to appear in the file. The server writes to its devices in any order.
	grace = time.Second
	// maxUnmatched bounds the memory for lines of the file whose copies do not arrive.
	maxUnmatched = 100_000
)

// matcher finds the received entries that the file lacks.
type matcher struct {
	waiting []received
	text    []byte // of the waiting entries
	inFile  map[key]sighting
}

type received struct {
	key  key
	size int
	at   time.Time
}

// sighting counts the lines of the file that have a key, and that no received entry has matched yet.
type sighting struct {
	count int
	at    time.Time
}

func (m *matcher) receive(entry []byte, now time.Time) {
	m.waiting = append(m.waiting, received{key: keyOf(entry), size: len(entry), at: now})
	m.text = append(m.text, entry...)
}

func (m *matcher) see(line []byte, now time.Time) {
	if m.inFile == nil || len(m.inFile) >= maxUnmatched {
		m.inFile = map[key]sighting{}
	}
	k := keyOf(line)
	m.inFile[k] = sighting{count: m.inFile[k].count + 1, at: now}
}

// settle drops the entries that the file contains. It passes on those of the others that were received until a time.
func (m *matcher) settle(until time.Time, missed func(entry []byte)) {
	rest := m.text
	waiting := m.waiting[:0]
	text := m.text[:0]
	for _, r := range m.waiting {
		entry := rest[:r.size]
		rest = rest[r.size:]
		switch {
		case m.match(r.key):
		case r.at.After(until):
			waiting = append(waiting, r)
			text = append(text, entry...)
		default:
			missed(entry)
		}
	}
	m.waiting = waiting
	m.text = text
	if cap(text) > logs.MaxLine {
		m.text = bytes.Clone(text) // A huge entry must not keep its memory.
	}
}

func (m *matcher) match(k key) bool {
	seen, found := m.inFile[k]
	seen.count--
	if seen.count > 0 {
		m.inFile[k] = seen
	} else {
		delete(m.inFile, k)
	}
	return found
}

// forget drops the lines of the file that were seen before a time.
func (m *matcher) forget(before time.Time) {
	for k, seen := range m.inFile {
		if seen.at.Before(before) {
			delete(m.inFile, k)
		}
	}
}
