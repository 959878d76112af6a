package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/node/lineage"
)

// backup is a verified archive of this cluster.
type backup struct {
	Manifest
	rehearsed bool // the result of a restore test lies beside it
	misdated  bool // it is dated in the future, or its name and its manifest disagree about the date
}

// inventory is what a sink contains under the name of a cluster. Only the cluster's id and lineage determine what belongs to it.
type inventory struct {
	own        []backup    // the latest first, in the order of [arrange]
	unfinished []string    // archives of this cluster without a manifest
	orphans    []string    // manifests and test results of this cluster without an archive
	lost       []time.Time // the dates of this cluster's backups that have vanished or are damaged
	related    []backup    // of the other lineages with this cluster's id, the newest first
	staleNotes []string    // of readings of objects that no longer exist
	contents   Contents
	foreign    map[string]int // number of archives of other clusters, by cluster id
	unverified []error        // one for each archive that is damaged, or whose cluster is unknown
}

// counted returns the backups that count, the latest first.
func (v inventory) counted() []backup {
	return slices.DeleteFunc(slices.Clone(v.own), func(b backup) bool { return b.misdated })
}

// sinkIndex is a sink as one cluster sees it. It reads each manifest once, since a manifest never changes.
type sinkIndex struct {
	Sink
	name, id  string // of the cluster
	lineage   lineage.ID
	manifests map[string]Manifest
}

func newShelf(s Sink, clusterName, clusterID string) *sinkIndex {
	return &sinkIndex{Sink: s, name: clusterName, id: clusterID, manifests: map[string]Manifest{}}
}

func (s *sinkIndex) named(archive string) bool { return NamedBy(Owner(s.id, s.lineage), archive) }

// Orphans returns the manifests, the results of restore tests and the notes that a cluster has left without their archives.
func Orphans(ctx context.Context, s Sink, clusterName, clusterID string, l lineage.ID) ([]string, error) {
	index := newShelf(s, clusterName, clusterID)
	index.lineage = l
	v, err := index.survey(ctx, time.Now)
	return append(v.orphans, v.staleNotes...), err
}

// errUnread marks a manifest that the sink did not return, as opposed to an invalid one.
var errUnread = errors.New("cannot fetch the manifest")

// survey lists the sink and reads the manifests.
func (s *sinkIndex) survey(ctx context.Context, now func() time.Time) (inventory, error) {
	objects, err := s.List(ctx)
	if err != nil {
		return inventory{}, fmt.Errorf("cannot list: %w", err)
	}
	there := ContentsOf(objects)
	v := inventory{foreign: map[string]int{}, contents: there, staleNotes: there.staleNotes(s.name)}
	for _, o := range objects {
		archive := strings.TrimSuffix(strings.TrimSuffix(o.Name, rehearsalSuffix), manifestSuffix)
		at, named := takenAt(s.name, archive)
		switch {
		case !named:
		case archive != o.Name:
			if !there.has(archive) && s.wrote(ctx, archive, there.has(archive+manifestSuffix)) {
				v.orphans = append(v.orphans, o.Name)
				v.lost = append(v.lost, at)
			}
		case there.has(archive + manifestSuffix):
			m, err := s.manifest(ctx, archive)
			switch {
			case err != nil:
				v.unverified = append(v.unverified, err)
			case m.ClusterID == "":
				v.unverified = append(v.unverified, fmt.Errorf("%s: its manifest contains no cluster id", archive))
			case m.ClusterID != s.id:
				v.foreign[m.ClusterID]++
			case m.Lineage != s.lineage:
				v.related = append(v.related, backup{Manifest: m, rehearsed: there.has(archive + rehearsalSuffix)})
			case there.Reading(archive).Damaged:
				v.lost = append(v.lost, at)
				v.unverified = append(v.unverified, fmt.Errorf("%s: %w", archive, there.Reading(archive).Err()))
			case m.Encrypted.Size != o.Size:
				v.lost = append(v.lost, at)
				v.unverified = append(v.unverified, fmt.Errorf("%s: is %d bytes, want %d according to its manifest", archive, o.Size, m.Encrypted.Size))
			default:
				misdated := !m.Taken.Truncate(time.Second).Equal(at) || inFuture(m.Taken, now()) || inFuture(m.Verified, now())
				v.own = append(v.own, backup{m, there.has(archive + rehearsalSuffix), misdated})
			}
		case s.named(archive):
			v.unfinished = append(v.unfinished, archive)
		default:
			v.unverified = append(v.unverified, fmt.Errorf("%s: it has no manifest, and its name does not mark it as this cluster's", archive))
		}
		if ctx.Err() != nil {
			return inventory{}, fmt.Errorf("cannot read the manifests: %w", context.Cause(ctx))
		}
	}
	arrange(v.own)
	slices.SortFunc(v.related, func(a, b backup) int { return cmp.Or(b.Taken.Compare(a.Taken), cmp.Compare(b.Archive, a.Archive)) })
	return v, nil
}

// wrote reports whether an archive that no longer exists belonged to this cluster.
func (s *sinkIndex) wrote(ctx context.Context, archive string, hasManifest bool) bool {
	if !hasManifest {
		return s.named(archive)
	}
	m, err := s.manifest(ctx, archive)
	return err == nil && s.id != "" && m.ClusterID == s.id && m.Lineage == s.lineage
}

func (s *sinkIndex) manifest(ctx context.Context, archive string) (Manifest, error) {
	if m, ok := s.manifests[archive]; ok {
		return m, nil
	}
	content, err := get(ctx, s, archive+manifestSuffix)
	if err != nil {
		return Manifest{}, fmt.Errorf("%w of %s: %w", errUnread, archive, err)
	}
	m, err := ParseManifest(content, archive)
	if err == nil {
		s.manifests[archive] = m
	}
	return m, err
}

// ReadManifest returns the manifest of an archive in a sink.
func ReadManifest(ctx context.Context, s Sink, archive string) (Manifest, error) {
	return newShelf(s, "", "").manifest(ctx, archive)
}

// get reads a small object.
func get(ctx context.Context, s Sink, name string) ([]byte, error) {
	r, err := s.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, maxManifest))
}

// Clusters counts the archives that a sink contains under a cluster's name, by cluster id. Archives without a valid manifest count under the
// empty id. A manifest that the sink does not return is an error.
func Clusters(ctx context.Context, s Sink, clusterName string) (map[string]int, error) {
	v, err := newShelf(s, clusterName, "").survey(ctx, time.Now)
	if err != nil {
		return nil, err
	}
	for _, err := range v.unverified {
		if errors.Is(err, errUnread) {
			return nil, err
		}
		v.foreign[""]++
	}
	return v.foreign, nil
}
