package snapshot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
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
}

// Listed is an archive, with what is stored beside it.
type Listed struct {
	Name      string     `json:"name"`
	Taken     time.Time  `json:"taken"` // according to its name
	Bytes     int64      `json:"bytes"`
	Manifest  *Manifest  `json:"manifest,omitempty"`
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"`
	Problem   string     `json:"problem,omitempty"`
}

// ListDirectory lists a directory of this machine.
func ListDirectory(ctx context.Context, directory string) Listing {
	sink := File{directory}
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
	return listOnly(ctx, s, func(Listed, map[string]bool) bool { return true })
}

// latestCount allows for damaged archives, and for those of another cluster with the same name.
const latestCount = 8

// ListLatest lists only the newest archives with a cluster's name and the newest rehearsed ones, so it takes few requests.
func ListLatest(ctx context.Context, s Sink, cluster string) Listing {
	seen := map[bool]int{}
	return listOnly(ctx, s, func(a Listed, there map[string]bool) bool {
		if !IsNamedAfter(cluster, a.Name) || !there[a.Name+manifestSuffix] {
			return false
		}
		isRehearsed := there[a.Name+rehearsalSuffix]
		if !inFuture(a.Taken, time.Now()) {
			seen[isRehearsed]++
		}
		return seen[isRehearsed] <= latestCount
	})
}

// listOnly calls wanted for each archive, the newest first, with the names of all objects.
func listOnly(ctx context.Context, s Sink, wanted func(a Listed, there map[string]bool) bool) Listing {
	objects, err := s.List(ctx)
	if err != nil {
		return unlisted(s.Name(), err)
	}
	l := Listing{Sink: s.Name(), Archives: []Listed{}}
	there := map[string]bool{}
	for _, o := range objects {
		there[o.Name] = true
		parts := nameForm().FindStringSubmatch(o.Name)
		if parts == nil {
			continue
		}
		if taken, valid := takenAt(parts[1], o.Name); valid {
			l.Archives = append(l.Archives, Listed{Name: o.Name, Taken: taken, Bytes: o.Size})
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
			if errors.Is(err, errUnread) {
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
func (a *Listed) describe(ctx context.Context, s Sink, there map[string]bool) error {
	if !there[a.Name+manifestSuffix] {
		return errors.New("unverified: it has no manifest")
	}
	m, err := newShelf(s, "", "").manifest(ctx, a.Name)
	if err != nil {
		return err
	}
	a.Manifest = &m
	if m.Encrypted.Size != a.Bytes {
		return fmt.Errorf("damaged: it is %d bytes, and its manifest states %d", a.Bytes, m.Encrypted.Size)
	}
	if !there[a.Name+rehearsalSuffix] {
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
