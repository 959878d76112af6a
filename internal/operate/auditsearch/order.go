package auditsearch

import (
	"container/list"
	"time"
)

const (
	// disorder is by how much an entry may be older than the one before it. A server takes the time before it writes.
	disorder = 2 * time.Second
	// responseTime is how long a request waits for its response. The servers end most requests after 90 seconds.
	responseTime = 10 * time.Minute
	// maxHeld bounds the memory of the entries that wait for their turn, and that of the overtaken requests.
	maxHeld = 8 << 20
)

// queue is a list of entries by time, which knows their memory.
type queue struct {
	entries list.List
	size    int
}

// place is where an entry is in a queue.
type place struct {
	in      *queue
	element *list.Element
}

// insert searches from the end, because entries arrive nearly in order.
func (q *queue) insert(f *found) place {
	q.size += f.size()
	for e := q.entries.Back(); e != nil; e = e.Prev() {
		if !e.Value.(*found).Time.After(f.Time) {
			return place{q, q.entries.InsertAfter(f, e)}
		}
	}
	return place{q, q.entries.PushFront(f)}
}

// has reports whether an entry repeats one of the last ones. The merge puts the two next to each other.
func (q *queue) has(f *found) bool {
	const neighbours = 8
	e := q.entries.Back()
	for i := 0; i < neighbours && e != nil; i++ {
		if f.repeats(e.Value.(*found)) {
			return true
		}
		e = e.Prev()
	}
	return false
}

// first returns nil for an empty queue.
func (q *queue) first() (*found, place) {
	e := q.entries.Front()
	if e == nil {
		return nil, place{}
	}
	return e.Value.(*found), place{q, e}
}

func (p place) remove() { p.in.size -= p.in.entries.Remove(p.element).(*found).size() }

// order emits entries by time, and replaces each request by its response.
//
// A request without a response holds back what follows it. If that exceeds the memory, the request is overtaken and goes
// on waiting: a row that comes late is better than one that wrongly says "no response".
type order struct {
	emit      func(*found) error
	held      queue
	overtaken queue
	waiting   map[string]place // requests by id
	now       time.Time        // of the last entry
}

func (o *order) add(f *found) error {
	clockWasSetBack := o.now.Sub(f.Time) > disorder
	if clockWasSetBack {
		if err := o.release(true); err != nil {
			return err
		}
	}
	o.now = f.Time
	request, isKnown := o.waiting[f.id]
	switch {
	case isKnown && f.isResponse:
		request.remove()
		delete(o.waiting, f.id)
		o.held.insert(f)
	case isKnown: // A standby has forwarded the request.
	case !f.matches, o.held.has(f):
	case f.isResponse, f.id == "":
		o.held.insert(f)
	default:
		o.waiting[f.id] = o.held.insert(f)
	}
	return o.release(false)
}

// release emits what is due. With all, it holds back nothing but requests that still wait.
func (o *order) release(all bool) error {
	for f, at := o.overtaken.first(); f != nil; f, at = o.overtaken.first() {
		if o.mayBeAnswered(f) && o.overtaken.size <= maxHeld {
			break
		}
		if err := o.emitFrom(f, at); err != nil {
			return err
		}
	}
	for f, at := o.held.first(); f != nil; f, at = o.held.first() {
		waits := o.waiting[f.id] == at && o.mayBeAnswered(f)
		isRecent := o.now.Sub(f.Time) < disorder
		mayHold := !all && o.held.size <= maxHeld
		if mayHold && (waits || isRecent) {
			break
		}
		if waits {
			at.remove()
			o.waiting[f.id] = o.overtaken.insert(f)
		} else if err := o.emitFrom(f, at); err != nil {
			return err
		}
	}
	return nil
}

func (o *order) mayBeAnswered(request *found) bool { return o.now.Sub(request.Time) < responseTime }

func (o *order) emitFrom(f *found, at place) error {
	at.remove()
	if o.waiting[f.id] == at {
		delete(o.waiting, f.id)
	}
	return o.emit(f)
}

// advance emits what is due when no more entries before a time will come.
func (o *order) advance(to time.Time) error {
	if to.After(o.now) {
		o.now = to
	}
	return o.release(false)
}

// finish emits the rest.
func (o *order) finish() error {
	clear(o.waiting)
	for _, q := range []*queue{&o.overtaken, &o.held} {
		for f, at := q.first(); f != nil; f, at = q.first() {
			if err := o.emitFrom(f, at); err != nil {
				return err
			}
		}
	}
	return nil
}
