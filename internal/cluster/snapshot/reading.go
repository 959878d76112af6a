package snapshot

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// This file remembers who has read a backup or an image to its end. The note of a reading lies beside the object, so that
// everybody who can list the store sees it, also after the cluster is lost. Its name says everything, so it costs no
// request, and a store may forbid overwriting: OBJECT.TIME.VERSION.intact or OBJECT.TIME.VERSION.damaged

const (
	// ReadingLasts is how long a reading counts. It lets the nodes' daily one fail twice.
	ReadingLasts = 3 * 24 * time.Hour
	// rereadAfter is the age of a reading at which a node repeats it.
	rereadAfter = 24 * time.Hour
	// smallObject is the size up to which an object is read instead of trusting a note.
	smallObject = 32 << 20
)

// ErrDamaged means that an object was read, and has other bytes than were written.
var ErrDamaged = errors.New("it is damaged")

// damage is an [ErrDamaged] in other words.
type damage string

func (d damage) Error() string { return string(d) }

func (damage) Is(target error) bool { return target == ErrDamaged }

// Reading is the last time that somebody has read all of the present version of an object. It is zero if nobody has.
type Reading struct {
	At      time.Time `json:"at,omitzero"`
	Damaged bool      `json:"damaged,omitempty"`
	// Racy means that the store gives the object and the note the same time, so a later change might not show.
	Racy bool `json:"racy,omitempty"`
}

// IsRecent reports whether the object was intact at most [ReadingLasts] ago.
func (r Reading) IsRecent() bool { return !r.Damaged && time.Since(r.At).Abs() <= ReadingLasts }

// Spares reports whether somebody who could read an object of some size can rely on this reading instead.
func (r Reading) Spares(size int64) bool { return size > smallObject && r.IsRecent() && !r.Racy }

// Err returns [ErrDamaged] if the reading has found that.
func (r Reading) Err() error {
	if !r.Damaged {
		return nil
	}
	return fmt.Errorf("%w, as a reading on %s has found", ErrDamaged, r.At.Format(time.DateOnly))
}

func (r Reading) isDue(now time.Time) bool { return now.Sub(r.At).Abs() >= rereadAfter }

// versionOf changes whenever an object is written.
func versionOf(o Object) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d", o.Size, o.Modified.UnixNano()))
	return fmt.Sprintf("%x", sum[:4])
}

var noteForm = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(.+)\.([0-9]{8}T[0-9]{6}Z)\.([0-9a-f]{8})\.(intact|damaged)$`)
})

// note is the object that stands for a reading.
type note struct {
	Object
	at      time.Time
	version string
	damaged bool
}

// Contents is the listing of a sink.
type Contents struct {
	objects map[string]Object
	notes   map[string][]note // by the name of the object that was read
}

// ContentsOf indexes a listing.
func ContentsOf(objects []Object) Contents {
	c := Contents{objects: map[string]Object{}, notes: map[string][]note{}}
	for _, o := range objects {
		c.objects[o.Name] = o
		if !strings.HasSuffix(o.Name, ".intact") && !strings.HasSuffix(o.Name, ".damaged") {
			continue
		}
		if parts := noteForm().FindStringSubmatch(o.Name); parts != nil {
			at, _ := time.Parse(stampForm, parts[2]) // An invalid time is too old to count.
			c.notes[parts[1]] = append(c.notes[parts[1]], note{Object: o, at: at, version: parts[3], damaged: parts[4] == "damaged"})
		}
	}
	return c
}

func (c Contents) has(name string) bool {
	_, found := c.objects[name]
	return found
}

// Reading returns what the notes say about an object. Of two in the same second, the damage counts.
func (c Contents) Reading(name string) Reading {
	var last Reading
	o := c.objects[name]
	for _, n := range c.notes[name] {
		isLater := n.at.After(last.At) || (n.damaged && n.at.Equal(last.At))
		if isLater && n.version == versionOf(o) {
			last = Reading{At: n.at, Damaged: n.damaged, Racy: !n.Modified.After(o.Modified)}
		}
	}
	return last
}

// readingOfWritten is [Contents.Reading] for the sink to which a node has written an archive. That node has read it back
// before it wrote the manifest, so the manifest is the first note.
func (c Contents) readingOfWritten(m Manifest) Reading {
	archive := c.objects[m.Archive]
	manifest := c.objects[m.Archive+manifestSuffix]
	noted := c.Reading(m.Archive)
	if !noted.At.IsZero() || archive.Modified.After(manifest.Modified) {
		return noted
	}
	return Reading{At: m.Verified, Racy: archive.Modified.Equal(manifest.Modified)}
}

// Forget deletes the notes about an object.
func (c Contents) Forget(ctx context.Context, s Sink, name string) {
	for _, n := range c.notes[name] {
		_ = s.Remove(ctx, n.Name) // A note that the store retains does no harm, and a node tries again.
	}
}

// Note remembers the outcome of a complete reading of the listed version of an object. Any other failure than
// [ErrDamaged] says nothing about the object, and is not noted.
func (c Contents) Note(ctx context.Context, s Sink, name string, at time.Time, outcome error) error {
	verdict := "intact"
	if errors.Is(outcome, ErrDamaged) {
		verdict = "damaged"
	} else if outcome != nil {
		return nil
	}
	noteName := strings.Join([]string{name, at.UTC().Format(stampForm), versionOf(c.objects[name]), verdict}, ".")
	if err := objectstore.Put(ctx, s, noteName, []byte(verdict+"\n")); err != nil {
		return fmt.Errorf("cannot note the reading of %s: %w", name, err)
	}
	for _, earlier := range c.notes[name] {
		if earlier.Name != noteName {
			_ = s.Remove(ctx, earlier.Name) // The latest note counts.
		}
	}
	return nil
}

// NoteIfNew is [Contents.Note] for a workstation, which writes only what changes the answer for others.
func (c Contents) NoteIfNew(ctx context.Context, s Sink, name string, known Reading, outcome error) {
	size := c.objects[name].Size
	confirmsDamage := known.Damaged && errors.Is(outcome, ErrDamaged)
	confirmsIntact := outcome == nil && known.IsRecent() && (size <= smallObject || known.Spares(size))
	if !confirmsDamage && !confirmsIntact {
		_ = c.Note(ctx, s, name, time.Now(), outcome) // This person may only be allowed to read.
	}
}

// NoteWritten remembers that an object which was just written has been read back. A small one needs no note.
func NoteWritten(ctx context.Context, s Sink, name string, size int64) error {
	if size <= smallObject {
		return nil
	}
	objects, err := s.List(ctx)
	return cmp.Or(err, ContentsOf(objects).Note(ctx, s, name, time.Now(), err))
}
