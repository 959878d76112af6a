// Package backupfetch fetches the encrypted archives of a cluster into a directory, through its nodes or from its object
// stores, and tells the nodes about copies and rehearsals.
package backupfetch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// ArchiveRef is a complete archive in one place.
type ArchiveRef struct {
	snapshot.Manifest
	Rehearsal *snapshot.Rehearsal // nil: none lies beside it
	Place     string
	InStore   bool
	Bytes     int64            // that the place contains
	Reading   snapshot.Reading // of the archive in that place
	Vanished  bool             // only its manifest is left; see [snapshot.Listed]
	// InvalidManifest says why only the name and the date are known. Only [LatestIn] returns such an archive.
	InvalidManifest string
	download        func(context.Context, io.Writer) error
	note            func(ctx context.Context, outcome error) // nil: the node that sends the archive notes the reading
}

// Note remembers in the archive's place what a complete reading has found.
func (o ArchiveRef) Note(ctx context.Context, outcome error) {
	if o.note != nil {
		o.note(ctx, outcome)
	}
}

// Open begins to read the archive. Closing it ends the download.
func (o ArchiveRef) Open(ctx context.Context) io.ReadCloser {
	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(o.download(ctx, writer)) }()
	return reader
}

// Offers are sorted by date, the newest first. An archive appears once for each of its places.
type Offers []ArchiveRef

// maxListed is ten times the greatest keep_most.
const maxListed = 100_000

// OnNodes asks each node, because each has its own file sink. With an error, it still returns what the others offer.
func OnNodes(ctx context.Context, nodes []*nodeclient.Node) (Offers, error) {
	var all Offers
	var errs []error
	for _, o := range nodeclient.Each(ctx, nodes, onNode) {
		all = append(all, o.Result...)
		if o.Err != nil {
			errs = append(errs, fmt.Errorf("list the backups of %s: %w", o.Node.Address, o.Err))
		}
	}
	return all.sorted(), errors.Join(errs...)
}

func onNode(ctx context.Context, n *nodeclient.Node) (Offers, error) {
	return listThrough(ctx, n, operator.Archives)
}

// LatestThrough has a node list the newest archives in its object stores.
func LatestThrough(ctx context.Context, n *nodeclient.Node) (Offers, error) {
	offers, err := listThrough(ctx, n, operator.LatestStored)
	return offers.Select(func(o ArchiveRef) bool { return o.InStore }).sorted(), err
}

func listThrough(ctx context.Context, n *nodeclient.Node, operation string) (Offers, error) {
	var offers Offers
	collect := func(item json.RawMessage) error {
		var a messages.StoredArchive
		if err := json.Unmarshal(item, &a); err != nil {
			return err
		}
		if len(offers) == maxListed {
			return fmt.Errorf("there are more than %d", maxListed)
		}
		offers.add(a.Listed, a.Sink+" of "+n.Address, nil, func(ctx context.Context, w io.Writer) error {
			wanted := messages.DownloadParameters{Sink: a.Sink, Archive: a.Name}
			result, err := nodeclient.Call[messages.Downloaded](ctx, n, operator.Download, wanted, nodeclient.Options{Data: w})
			if err == nil && !result.Found {
				return snapshot.ErrNotFound
			}
			return err
		})
		return nil
	}
	sinks, err := nodeclient.Call[messages.Sinks](ctx, n, operation, nil, nodeclient.Options{Item: collect})
	for _, problem := range sinks.Problems {
		err = errors.Join(err, errors.New(problem))
	}
	return offers, err
}

// InStores lists object stores. With an error, it still returns what the others offer.
func InStores(ctx context.Context, blocks []node.SnapshotSink, user snapshot.User) (Offers, error) {
	var offers Offers
	var errs []error
	for _, block := range blocks {
		store, err := user.Open(block)
		if err != nil {
			errs = append(errs, fmt.Errorf("list %s: %w", block.Name(), err))
			continue
		}
		errs = append(errs, offers.addListing(store, snapshot.List(ctx, store)))
	}
	return offers.sorted(), errors.Join(errs...)
}

// InSink lists one sink.
func InSink(ctx context.Context, sink snapshot.Sink) (Offers, error) {
	var offers Offers
	err := offers.addListing(sink, snapshot.List(ctx, sink))
	return offers.sorted(), err
}

// LatestIn is [snapshot.ListLatest] for several sinks. With an error, it still returns what the others offer.
func LatestIn(ctx context.Context, cluster string, owners []string, sinks ...snapshot.Sink) (Offers, error) {
	var offers Offers
	var errs []error
	for _, sink := range sinks {
		listing := snapshot.ListLatest(ctx, sink, cluster, owners...)
		errs = append(errs, offers.addListing(sink, listing))
		offers.addInvalid(listing)
	}
	return offers.sorted(), errors.Join(errs...)
}

func (all *Offers) addInvalid(listing snapshot.Listing) {
	if listing.Error != "" { // The manifests may only be out of reach.
		return
	}
	for _, a := range listing.Archives {
		if a.Manifest == nil && !a.Vanished {
			*all = append(*all, ArchiveRef{Manifest: snapshot.Manifest{Archive: a.Name, Taken: a.Taken}, Place: listing.Sink,
				InStore: snapshot.IsStore(listing.Sink), InvalidManifest: a.Problem})
		}
	}
}

func (all *Offers) addListing(sink snapshot.Sink, listing snapshot.Listing) error {
	for _, a := range listing.Archives {
		note := func(ctx context.Context, outcome error) {
			listing.Contents.NoteIfNew(ctx, sink, a.Name, a.Reading, outcome)
		}
		all.add(a, listing.Sink, note, func(ctx context.Context, w io.Writer) error {
			archive, err := sink.Open(ctx, a.Name)
			if err != nil {
				return err
			}
			defer archive.Close()
			_, err = io.Copy(w, archive)
			return err
		})
	}
	if listing.Error != "" {
		return fmt.Errorf("list %s: %s", listing.Sink, listing.Error)
	}
	return nil
}

// With returns both lists as one. For the same archive, the places in all come first.
func (all Offers) With(others Offers) Offers { return slices.Concat(all, others).sorted() }

// add leaves out an archive without a manifest, which is no backup, and may still be being written.
func (all *Offers) add(a snapshot.Listed, place string, note func(context.Context, error), download func(context.Context, io.Writer) error) {
	if a.Manifest == nil || a.Manifest.Archive != a.Name || snapshot.CheckName(a.Name) != nil {
		return
	}
	offer := ArchiveRef{Manifest: *a.Manifest, Place: place, InStore: snapshot.IsStore(place), Bytes: a.Bytes,
		Reading: a.Reading, Vanished: a.Vanished, download: download, note: note}
	if a.Rehearsal != nil && a.Rehearsal.Archive == a.Name {
		offer.Rehearsal = a.Rehearsal
	}
	*all = append(*all, offer)
}

func (all Offers) sorted() Offers {
	slices.SortStableFunc(all, func(a, b ArchiveRef) int {
		return cmp.Or(b.credibleDate().Compare(a.credibleDate()), cmp.Compare(b.Content.Index, a.Content.Index))
	})
	return all
}

// credibleDate keeps an archive from the future from staying the newest one.
func (o ArchiveRef) credibleDate() time.Time {
	if snapshot.Supersedes(o.Taken, time.Time{}) {
		return o.Taken
	}
	return time.Time{}
}

// Select returns the offers that match.
func (all Offers) Select(matches func(ArchiveRef) bool) Offers {
	return slices.DeleteFunc(slices.Clone(all), func(o ArchiveRef) bool { return !matches(o) })
}

// Newest returns the offers of the newest archive.
func (all Offers) Newest() Offers {
	return all.Select(func(o ArchiveRef) bool { return o.Archive == all[0].Archive })
}
