package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// serve does everything for one sink: it stores a snapshot if one is due, and then deletes what has expired.
func (r *run) serve(ctx context.Context, sink Sink, standing cluster.SourceState, now bool) SinkResult {
	directory, makesRoom := sink.(nodeDirectory)
	ctx, sink, stop := guardStalls(ctx, sink)
	defer stop()
	result := SinkResult{Sink: sink.Name()}
	s := newShelf(sink, r.ClusterName, standing.ClusterID)
	s.lineage = r.Lineage
	v, unlisted := s.survey(ctx, r.Now)
	if counted := v.counted(); len(counted) > 0 {
		result.setArchive(counted[0].Manifest)
	}
	result.setRestoreTest(ctx, s, v.own, r.Now())
	if unlisted == nil {
		result.Ignored = v.ignored()
		r.logIgnored(sink, v)
	}
	tear, unknown := r.tear(ctx)
	if tear.EndangersData() { // The newest archive must remain one that can be unsealed.
		r.arrive(nil)
		result.Error = "no backup is taken or deleted, because " + tear.Problem()
		return result
	}
	keepAll := cmp.Or(unknown, tear.Err())
	// A snapshot is also due if the sink cannot be listed: it may still accept an archive.
	// After a change of the seal, the latest archive needs a key that is about to be given up.
	resealed := result.Seal != "" && standing.Seal != "" && result.Seal != standing.Seal
	isDue := now || resealed || v.due(r.Now(), r.Every)
	if !isDue {
		if lost := r.checkLatest(ctx, s, v); lost != nil {
			isDue = true
			result.Warning = lost.Error()
			r.Log.Warn("taking a backup early", "sink", sink.Name(), "reason", lost)
		}
	}
	if !isDue {
		r.arrive(nil)
	} else {
		if makesRoom && keepAll == nil {
			result.Removed = r.makeRoom(ctx, directory, v)
		}
		m, err := r.backUp(ctx, s, standing)
		if err != nil {
			result.Error = hints.Render(err)
			return result
		}
		result.setArchive(m)
		result.Stored = true
		v, unlisted = s.survey(ctx, r.Now)
	}
	if keepAll != nil {
		result.Warning = "no backup is deleted: " + hints.Render(keepAll)
		r.Log.Warn("no backup is deleted", "sink", sink.Name(), "reason", keepAll)
		return result
	}
	removed, err := prune(ctx, s, r.Retention.expired(v, r.Now(), r.Every), result.Archive)
	result.Removed += removed
	if err := cmp.Or(unlisted, err); err != nil { // the backup itself succeeded
		result.Warning = hints.Render(err)
		r.Log.Warn("cannot delete expired snapshots", "sink", sink.Name(), "error", err)
	}
	return result
}

func (t *Taker) tear(ctx context.Context) (raftdata.Tear, error) {
	if t.Tear == nil {
		return raftdata.Tear{}, nil
	}
	return t.Tear(ctx)
}

func (v inventory) ignored() *Ignored {
	out := &Ignored{OtherLineage: len(v.related), Unverified: len(v.unverified), WrongDate: len(v.own) - len(v.counted())}
	for _, n := range v.foreign {
		out.OtherCluster += n
	}
	return out
}

// maxNamed bounds how many ignored archives of each kind the log names.
const maxNamed = 10

func (t *Taker) logIgnored(s Sink, v inventory) {
	for id, n := range v.foreign {
		t.Log.Warn("backups of another cluster with the same name are left alone", "sink", s.Name(), "cluster_id", id, "archives", n)
	}
	for _, err := range v.unverified[:min(len(v.unverified), maxNamed)] {
		t.Log.Warn("a backup that cannot be verified is left alone", "sink", s.Name(), "error", err)
	}
	named := 0
	for _, b := range v.own {
		if b.misdated && named < maxNamed {
			named++
			t.Log.Warn("a backup with a wrong date is left alone, or this node's clock is behind", "sink", s.Name(), "archive", b.Archive, "node", b.NodeID)
		}
	}
}

const (
	// firstPatience is how long a step-down waits for the first attempt. It doubles after each abort, in case the server is only slow.
	firstPatience = 2 * time.Second
	lastPatience  = 8 * time.Second
)

// backUp stores a snapshot in a sink. The first attempt shares the download with the other sinks. A sink that came too late for that or lagged
// behind gets a download of its own, and an aborted download is repeated if this node is still active.
func (r *run) backUp(ctx context.Context, s *sinkIndex, standing cluster.SourceState) (Manifest, error) {
	defer r.timed()()
	for patience := firstPatience; ; {
		b := newBranch(ctx)
		if !r.arrive(b) {
			standing, patience := standing, patience
			r.downloads.Go(func() { r.download(ctx, standing, patience, []*branch{b}) })
		}
		m, err := r.receive(b, s)
		aborted := errors.Is(err, errWaiting) || errors.Is(err, errChanged)
		if aborted {
			patience *= 2
		}
		if !aborted && !errors.Is(err, errLagging) || patience > lastPatience {
			return m, err
		}
		again, unknown := r.Source.State(ctx)
		if unknown != nil || !again.Unsealed || !again.Active || again.ClusterID != standing.ClusterID {
			if !aborted {
				err = cmp.Or(unknown, errChanged)
			}
			return m, err
		}
		standing = again
		r.Log.Warn("taking the snapshot again", "sink", s.Name(), "reason", err)
	}
}

// receive writes the archive of a branch to a sink, reads it back, and writes its manifest.
func (t *Taker) receive(b *branch, s *sinkIndex) (m Manifest, err error) {
	defer func() {
		b.cancel(err)
		if err != nil {
			err = context.Cause(b.ctx) // the first reason, rather than a cancelled request
		}
	}()
	upload, err := s.Create(b.ctx, <-b.name)
	if err != nil {
		return m, fmt.Errorf("cannot start the upload: %w", err)
	}
	if err := b.copyTo(upload); err != nil {
		b.cancel(err) // the download must not wait for the cleanup
		upload.Abort()
		return m, err
	}
	m = b.manifest
	if err := readBack(b.ctx, s, m); err != nil {
		return m, err
	}
	if v, err := s.survey(b.ctx, t.Now); err == nil {
		m.History = v.next(m, t.Every)
	}
	m.Verified = t.Now().UTC().Truncate(time.Second)
	return m, putManifest(b.ctx, s, m)
}

func putManifest(ctx context.Context, s Sink, m Manifest) error {
	content, err := m.encode()
	if err != nil {
		return err
	}
	if err := objectstore.Put(ctx, s, m.Archive+manifestSuffix, content); err != nil {
		return fmt.Errorf("cannot write the manifest: %w", err)
	}
	return nil
}

// copyTo writes the archive to an upload, and commits it if the archive is complete.
func (b *branch) copyTo(upload Upload) error {
	for complete := false; !complete; {
		var chunk []byte
		var more bool
		select {
		case <-b.ctx.Done():
		case chunk, more = <-b.chunks:
		}
		// The channel of a branch that was dropped is closed too, but chunks are missing from it.
		if err := context.Cause(b.ctx); err != nil {
			return err
		}
		if !more {
			chunk, complete = b.rest, true
		}
		if _, err := upload.Write(chunk); err != nil {
			return err
		}
	}
	if err := upload.Commit(); err != nil {
		return fmt.Errorf("cannot complete the upload: %w", err)
	}
	return nil
}

// readBack checks that a sink returns the archive unchanged.
func readBack(ctx context.Context, s Sink, m Manifest) error {
	r, err := s.Open(ctx, m.Archive)
	if err != nil {
		return fmt.Errorf("cannot read the backup back: %w", err)
	}
	defer r.Close()
	back := newCounter()
	if _, err := io.Copy(back, r); err != nil {
		return fmt.Errorf("cannot read the backup back: %w", err)
	}
	if back.sum() != m.Encrypted {
		return damage("the backup read back differs from the one written")
	}
	return nil
}
