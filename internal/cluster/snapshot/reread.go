package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// checkLatest returns an error if the latest backup in a sink has vanished or is damaged, so that another one is due. It
// reads that backup again if nobody has for a day, or since it has changed.
func (t *Taker) checkLatest(ctx context.Context, s *sinkIndex, v inventory) error {
	latest := v.counted()[0]
	for _, taken := range append(v.lost, t.LastTaken[s.Name()]) {
		if taken.After(latest.Taken) && !inFuture(taken, t.Now()) {
			return fmt.Errorf("the backup of %s has vanished or is damaged", taken.UTC().Format(time.RFC3339))
		}
	}
	if !v.contents.readingOfWritten(latest.Manifest).isDue(t.Now()) {
		return nil
	}
	outcome := readBack(ctx, s, latest.Manifest)
	if err := errors.Join(outcome, v.contents.Note(ctx, s, latest.Archive, t.Now(), outcome)); err != nil {
		t.Log.Warn("cannot confirm that the latest backup is intact", "sink", s.Name(), "archive", latest.Archive, "error", err)
	}
	if errors.Is(outcome, ErrDamaged) {
		return fmt.Errorf("%s: %w", latest.Archive, outcome)
	}
	return nil
}

// staleNotes returns the notes of readings whose object, with a cluster's name, no longer exists.
func (c Contents) staleNotes(cluster string) (names []string) {
	for object, notes := range c.notes {
		if c.has(object) || !strings.HasPrefix(object, cluster+".") {
			continue
		}
		for _, n := range notes {
			names = append(names, n.Name)
		}
	}
	return names
}

// Relay copies an archive in a sink to a client. The client may have no access to the sink, so Relay notes the reading
// for it. Damage is no error here, because the client finds it too.
func Relay(ctx context.Context, s Sink, name string, client io.Writer) error {
	objects, unlisted := s.List(ctx) // A sink has one connection, which an open archive occupies.
	archive, err := s.Open(ctx, name)
	if err != nil {
		return err
	}
	sent := newCounter()
	_, err = io.Copy(io.MultiWriter(client, sent), archive)
	archive.Close()
	if err != nil {
		return err
	}
	m, unreadable := ReadManifest(ctx, s, name)
	if canCompare := unlisted == nil && unreadable == nil; canCompare {
		contents := ContentsOf(objects)
		contents.NoteIfNew(ctx, s, name, contents.readingOfWritten(m), m.compareSum(sent.sum()))
	}
	return nil
}
