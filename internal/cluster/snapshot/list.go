package snapshot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

// Listing contains the archives of all clusters in one sink, the newest first.
type Listing struct {
	Sink     string   `json:"sink"`
	Archives []Listed `json:"archives"`
	Error    string   `json:"error,omitempty"` // why the listing is incomplete
	Contents Contents `json:"-"`
}

// Listed is an archive, with what is stored beside it.
type Listed struct {
	Name      string     `json:"name"`
	Taken     time.Time  `json:"taken"` // according to its name
	Bytes     int64      `json:"bytes"`
	Manifest  *Manifest  `json:"manifest,omitempty"`
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"`
	Problem   string     `json:"problem,omitempty"`
	Reading   Reading    `json:"reading,omitzero"`
	// Vanished means that only the manifest is left. Only [ListLatest] returns such an archive.
	Vanished bool `json:"vanished,omitempty"`
}

// ErrVanished means that a backup was written to a place, and is no longer there.
var ErrVanished = errors.New("it has vanished")

// ListDirectory lists a directory of this machine.
func ListDirectory(ctx context.Context, directory string) Listing {
	sink := File{Directory: directory}
	if _, err := os.Stat(directory); err != nil { // To a sink, a missing directory is an empty one.
		return unlisted(sink.Name(), err)
	}
	return List(ctx, sink)
}

// ListStore lists the object store of a sink block.
func ListStore(ctx context.Context, block node.SnapshotSink, u User) Listing {
	sink, err := u.Open(block)
	if err != nil {
		return unlisted(block.Name(), err)
	}
	return List(ctx, sink)
}

func unlisted(sink string, err error) Listing {
	return Listing{Sink: sink, Archives: []Listed{}, Error: hints.Render(err)}
}

// listReaders is the number of manifests that are fetched at once. A sink may contain thousands.
const listReaders = 8

// List lists a sink, and reads its manifests.
func List(ctx context.Context, s Sink) Listing {
	return listOnly(ctx, s, func(a Listed, _ Contents) bool { return !a.Vanished })
}

// latestCount allows for damaged archives, and for those of another cluster with the same name.
const latestCount = 8

// ListLatest lists only the newest archives with a cluster's name and the newest rehearsed ones, so it takes few requests. It
// counts the archives of each [Owner] apart, so that those of a busy copy cannot hide them.
func ListLatest(ctx context.Context, s Sink, cluster string, owners ...string) Listing {
	type kind struct {
		owner       int
		isRehearsed bool
	}
	seen := map[kind]int{}
	return listOnly(ctx, s, func(a Listed, there Contents) bool {
		if !IsNamedAfter(cluster, a.Name) || !there.has(a.Name+manifestSuffix) {
			return false
		}
		hasNamed := func(owner string) bool { return NamedBy(owner, a.Name) }
		k := kind{slices.IndexFunc(owners, hasNamed), there.has(a.Name + rehearsalSuffix)}
		if !inFuture(a.Taken, time.Now()) {
			seen[k]++
		}
		return seen[k] <= latestCount
	})
}

// listOnly calls wanted for each archive, the newest first, also for one that has vanished.
func listOnly(ctx context.Context, s Sink, wanted func(a Listed, there Contents) bool) Listing {
	objects, err := s.List(ctx)
	if err != nil {
		return unlisted(s.Name(), err)
	}
	there := ContentsOf(objects)
	l := Listing{Sink: s.Name(), Archives: []Listed{}, Contents: there}
	for _, o := range objects {
		archive, isManifest := strings.CutSuffix(o.Name, manifestSuffix)
		if isManifest && there.has(archive) {
			continue
		}
		parts := nameForm().FindStringSubmatch(archive)
		if parts == nil {
			continue
		}
		if taken, valid := takenAt(parts[1], archive); valid {
			l.Archives = append(l.Archives, Listed{Name: archive, Taken: taken, Bytes: there.objects[archive].Size, Vanished: isManifest})
		}
	}
	slices.SortStableFunc(l.Archives, func(a, b Listed) int { return b.Taken.Compare(a.Taken) })
	l.Archives = slices.DeleteFunc(l.Archives, func(a Listed) bool { return !wanted(a, there) })

	var readers errgroup.Group
	readers.SetLimit(listReaders)
	for i := range l.Archives {
		readers.Go(func() error {
			err := l.Archives[i].describe(ctx, s, there)
			if err != nil {
				l.Archives[i].Problem = hints.Render(err)
			}
			hasJustExpired := l.Archives[i].Vanished && errors.Is(err, ErrNotFound)
			if errors.Is(err, errUnread) && !hasJustExpired {
				return err
			}
			return nil
		})
	}
	if err := readers.Wait(); err != nil {
		l.Error = hints.Render(err)
	}
	return l
}

// describe reads the manifest and the rehearsal. It returns what is wrong with the archive or with them.
func (a *Listed) describe(ctx context.Context, s Sink, there Contents) error {
	if !there.has(a.Name + manifestSuffix) {
		return errors.New("unverified: it has no manifest")
	}
	m, err := newShelf(s, "", "").manifest(ctx, a.Name)
	if err != nil {
		return err
	}
	a.Manifest = &m
	if a.Vanished {
		return ErrVanished
	}
	a.Reading = there.Reading(a.Name)
	if IsStore(s.Name()) { // A folder may contain copies, which the node has never seen.
		a.Reading = there.readingOfWritten(m)
	}
	if a.Reading.Damaged {
		return fmt.Errorf("damaged: a reading on %s has found other bytes than its manifest describes", a.Reading.At.Format(time.DateOnly))
	}
	if m.Encrypted.Size != a.Bytes {
		return fmt.Errorf("damaged: it is %d bytes, and its manifest states %d", a.Bytes, m.Encrypted.Size)
	}
	if !there.has(a.Name + rehearsalSuffix) {
		return nil
	}
	content, err := get(ctx, s, a.Name+rehearsalSuffix)
	if err != nil {
		return fmt.Errorf("cannot fetch the result of its restore test: %w", err)
	}
	r, err := ParseRehearsal(content, a.Name)
	if err != nil {
		return err
	}
	a.Rehearsal = &r
	return nil
}
