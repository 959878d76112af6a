package logs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	// CountersPath is the counters file that the watcher writes for the agent.
	CountersPath = "/run/hostcheck-audit/seen.json"
	// pollInterval is how often the audit log is read.
	pollInterval = time.Second
	// busyInterval replaces it after a read of at least busyLines, so that a rotation is asked for in time.
	busyInterval = 100 * time.Millisecond
	busyLines    = 50
	// writeInterval is how often the counters are written if nothing has changed, to show that the watcher is running.
	writeInterval = 10 * time.Second
	// eventInterval is the interval between two events about uses: a root token that is used in a loop must not flood the journal.
	eventInterval = time.Minute
	// maxCounters bounds the counters file.
	maxCounters = 4 << 10
)

// Counters are the counters since the node started.
type Counters struct {
	At         time.Time `json:"at"`                 // last read of the audit log
	Uses       uint64    `json:"uses"`               // requests with a root token
	Made       uint64    `json:"made"`               // root tokens created
	LastUse    time.Time `json:"last_use,omitzero"`  // last use or creation, by the audit log
	LastOther  time.Time `json:"last_other"`         // when a request that is no routine of a node was last seen, or may have been missed
	Unreadable uint64    `json:"unreadable"`         // lines that are not JSON or too long
	Position   *position `json:"position,omitempty"` // where the next run continues
}

// ReadCounters reads the counters file; nil: there is none yet.
func ReadCounters(path string) (*Counters, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxCounters))
	if err != nil {
		return nil, err
	}
	var s Counters
	if err := strictjson.Document(text, &s); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &s, nil
}

// Watcher follows the audit log and reports root tokens that are used or created.
type Watcher struct {
	File     string // of the audit log
	Counters string // counters file
	OwnInit  string // the announcement of Strongroom's own initialisation, whose root token is not reported
	// Event reports a use. more is the number of further uses since the last event.
	Event func(use RootUse, more int)
	Log   *slog.Logger
	Now   func() time.Time
	// Rotation is nil if only the timer rotates the file.
	Rotation *Rotation

	lines     int // in the last read
	follow    follower
	counters  Counters
	lastEvent time.Time // time of the last event
	pending   []RootUse // the last use since then; at most one
	more      int       // uses since then
}

// Run watches until the context ends.
func (w *Watcher) Run(ctx context.Context) error {
	if err := w.begin(); err != nil {
		return err
	}
	defer w.follow.close()
	for ctx.Err() == nil {
		if err := w.poll(); err != nil {
			return err
		}
		pause := pollInterval
		if w.lines >= busyLines {
			pause = busyInterval
		}
		_ = wait.Sleep(ctx, pause) // The end of the context is no failure.
	}
	return nil
}

func (w *Watcher) begin() error {
	earlier, err := ReadCounters(w.Counters)
	if err != nil {
		w.Log.Warn("cannot read the previous counters: starting from zero", "error", err)
	}
	if earlier == nil {
		earlier = &Counters{}
	}
	w.counters = *earlier
	w.counters.LastOther = w.Now().UTC()
	w.follow = follower{path: w.File}
	return w.follow.open(earlier.Position)
}

// poll reads the new lines, reports events, and writes the counters.
func (w *Watcher) poll() error {
	w.lines = 0
	hasOther := false
	err := w.follow.lines(func(line []byte) {
		w.lines++
		hasOther = hasOther || !isRoutine(line) // A busy server's lines are thus not parsed.
		if line == nil {
			w.counters.Unreadable++
			return
		}
		use, understood := readEntry(line)
		if !understood {
			w.counters.Unreadable++
		}
		if use != nil && !w.isOwnRoot(*use) {
			w.count(*use)
		}
	})
	if hasOther || err != nil {
		w.counters.LastOther = w.Now().UTC()
	}
	if w.Rotation != nil && (w.lines > 0 || w.Rotation.isPressing) {
		if err := w.Rotation.askIfDue(w.File, w.follow.at, w.Now()); err != nil {
			w.Log.Warn("only the timer rotates the audit log", "error", err)
		}
	}
	if w.more > 0 && w.Now().Sub(w.lastEvent) >= eventInterval {
		w.emit(w.pending[0], w.more-1)
	}
	now, at := w.Now().UTC(), w.follow.position()
	if err == nil && now.Sub(w.counters.At) < writeInterval && samePosition(at, w.counters.Position) {
		return nil
	}
	w.counters.At, w.counters.Position = now, at
	return errors.Join(err, w.write())
}

func samePosition(a, b *position) bool {
	return a == nil && b == nil || a != nil && b != nil && *a == *b
}

func (w *Watcher) count(use RootUse) {
	if use.Made {
		w.counters.Made++
	} else {
		w.counters.Uses++
	}
	w.counters.LastUse = use.At
	// The creation of a root token is always reported: it is rare, and more serious.
	if use.Made || w.lastEvent.IsZero() || w.Now().Sub(w.lastEvent) >= eventInterval {
		w.emit(use, w.more)
		return
	}
	w.pending, w.more = append(w.pending[:0], use), w.more+1
}

func (w *Watcher) emit(use RootUse, more int) {
	w.lastEvent, w.more = w.Now(), 0
	w.Event(use, more)
}

func (w *Watcher) write() error {
	err := atomicfile.Write(w.Counters, 0o644, func(out io.Writer) error { return json.NewEncoder(out).Encode(w.counters) })
	if err != nil {
		return fmt.Errorf("cannot write the counters: %w", err)
	}
	return nil
}
