package snapshot

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"log/slog"
	"sync"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
)

// Source is the server to take a snapshot of. [cluster.Source] implements it.
type Source interface {
	Standing(context.Context) (cluster.Standing, error)
	Open(context.Context) (io.ReadCloser, error)
}

// Options of a [Taker].
type Options struct {
	Source      Source
	Sinks       []Sink
	Recipients  []string // age recipients
	Every       time.Duration
	Retention   Retention
	ClusterName string
	NodeID      string
	Server      string // "vault", "openbao"
	Now         func() time.Time
	Log         *slog.Logger
}

// Taker takes snapshots.
type Taker struct{ Options }

// Run takes a snapshot for the sinks whose last verified one is older than Every, or for all sinks if now is set. Then it deletes the archives that
// Retention does not keep. It does nothing if this is not the active node. The result is valid even with an error.
func (t *Taker) Run(ctx context.Context, now bool) (Result, error) {
	result := Result{At: t.Now().UTC()}
	standing, err := t.Source.Standing(ctx)
	if err != nil {
		return result, err
	}
	if !standing.Unsealed || !standing.Active {
		return result, nil
	}
	result.Active = true
	var due []*branch
	for _, s := range t.Sinks {
		r := SinkResult{Sink: s.Name()}
		archives, _, err := listArchives(ctx, s, t.ClusterName)
		if err == nil {
			if last, found := newest(ctx, s, archives); found {
				r.setArchive(last)
			}
			r.setRestoreTest(ctx, s, archives)
		}
		result.Sinks = append(result.Sinks, r)
		if now || t.Now().Sub(r.Taken) >= t.Every {
			// Also if the sink cannot be listed: it may still accept an archive.
			due = append(due, &branch{sink: s})
		}
	}
	if len(due) > 0 {
		result.Began = t.Now().UTC()
		err := t.take(ctx, standing, due)
		result.Seconds = t.Now().Sub(result.Began).Seconds()
		for _, b := range due {
			r := result.of(b.sink)
			switch {
			case b.err != nil:
				r.Error = b.err.Error()
			case err != nil:
				r.Error = err.Error()
			default:
				r.setArchive(b.manifest)
			}
		}
		if err != nil {
			return result, err
		}
	}
	var errs []error
	for i, s := range t.Sinks {
		r := &result.Sinks[i]
		if r.Error == "" {
			var removed []string
			removed, err := Prune(ctx, s, t.ClusterName, t.Retention, t.Now())
			if err != nil { // the backup itself succeeded
				r.Warning = err.Error()
				t.Log.Warn("cannot delete expired snapshots", "sink", s.Name(), "error", err)
			}
			r.Removed = len(removed)
		} else {
			errs = append(errs, fmt.Errorf("%s: %s", r.Sink, r.Error))
		}
	}
	return result, errors.Join(errs...)
}

// newest returns the manifest of the newest verified archive.
func newest(ctx context.Context, s Sink, archives []stored) (Manifest, bool) {
	for _, a := range archives {
		if m, err := a.verified(ctx, s); err == nil {
			return m, true
		}
	}
	return Manifest{}, false
}

// take writes one archive to the sinks of the branches. The returned error concerns all of them; that of a single sink is in its branch.
func (t *Taker) take(ctx context.Context, before cluster.Standing, branches []*branch) error {
	recipients, prints, err := parseRecipients(t.Recipients)
	if err != nil {
		return err
	}
	var random [4]byte
	if _, err := rand.Read(random[:]); err != nil {
		return err
	}
	m := Manifest{
		Schema: Schema, Taken: t.Now().UTC().Truncate(time.Second), Recipients: prints,
		ClusterName: t.ClusterName, ClusterID: before.ClusterID, NodeID: t.NodeID, Server: t.Server, Version: before.Version,
	}
	m.Archive = name(t.ClusterName, m.Taken, random)
	for _, b := range branches {
		if b.upload, b.err = b.sink.Create(ctx, m.Archive); b.err != nil {
			b.err = fmt.Errorf("cannot start the upload: %w", b.err)
		}
	}
	out := newFanOut(branches)
	if len(out) == 0 {
		return errors.New("no sink is available")
	}
	abort := func(err error) error {
		for _, b := range branches {
			if b.upload != nil {
				b.fail(err)
			}
		}
		return err
	}
	m.Content, m.Snapshot, m.Encrypted, err = t.stream(ctx, out, recipients)
	if err := cmp.Or(err, out.Close()); err != nil {
		return abort(err)
	}
	// If this server has lost leadership meanwhile, the archive may lack writes that the new active node has acknowledged.
	after, err := t.Source.Standing(ctx)
	switch {
	case err != nil:
		return abort(fmt.Errorf("cannot check that this node is still active: %w", err))
	case !after.Active || after.Since != before.Since || after.ClusterID != before.ClusterID:
		return abort(hints.With(errors.New("the active node has changed during the snapshot"), "no action needed: the new active node takes the next snapshot"))
	}
	var storing sync.WaitGroup
	for _, b := range branches {
		if b.upload == nil {
			continue
		}
		storing.Go(func() {
			if err := b.upload.Commit(); err != nil {
				b.fail(fmt.Errorf("cannot complete the upload: %w", err))
				return
			}
			b.manifest = m
			b.err = t.verifyStored(ctx, b.sink, &b.manifest)
		})
	}
	storing.Wait()
	return nil
}

// stream reads the server's archive once, and sends it to the verifier and, encrypted, to the sinks.
func (t *Taker) stream(ctx context.Context, out io.Writer, recipients []age.Recipient) (Content, Sum, Sum, error) {
	none := func(err error) (Content, Sum, Sum, error) { return Content{}, Sum{}, Sum{}, err }
	archive, err := t.Source.Open(ctx)
	if err != nil {
		return none(fmt.Errorf("cannot take a snapshot: %w", err))
	}
	defer archive.Close()
	plain, encrypted := newCounter(), newCounter()
	sealed, err := age.Encrypt(io.MultiWriter(encrypted, out), recipients...)
	if err != nil {
		return none(fmt.Errorf("cannot encrypt: %w", err))
	}
	type verdict struct {
		content Content
		err     error
	}
	reader, writer := io.Pipe()
	verified := make(chan verdict, 1)
	go func() {
		content, err := Verify(reader)
		if err != nil {
			reader.CloseWithError(err) // stops the copy
		}
		verified <- verdict{content, err}
	}()
	verifier := newQueue(writer, 4*chunkSize)
	_, copied := io.Copy(io.MultiWriter(verifier, plain, sealed), archive)
	copied = cmp.Or(copied, verifier.Close())
	writer.CloseWithError(copied)
	v := <-verified
	switch {
	case copied != nil && copied != v.err: //nolint:errorlint // The pipe returns the verifier's error unwrapped.
		return none(fmt.Errorf("the download of the snapshot was interrupted: %w", copied))
	case v.err != nil:
		return none(v.err)
	}
	if err := sealed.Close(); err != nil {
		return none(err)
	}
	return v.content, plain.sum(), encrypted.sum(), nil
}

// verifyStored reads the archive back from a sink, and writes the manifest if the content is unchanged.
func (t *Taker) verifyStored(ctx context.Context, s Sink, m *Manifest) error {
	r, err := s.Open(ctx, m.Archive)
	if err != nil {
		return fmt.Errorf("cannot read the archive back: %w", err)
	}
	defer r.Close()
	back := newCounter()
	if _, err := io.Copy(back, r); err != nil {
		return fmt.Errorf("cannot read the archive back: %w", err)
	}
	if back.sum() != m.Encrypted {
		return errors.New("the archive read back differs from the one written")
	}
	m.Verified = t.Now().UTC().Truncate(time.Second)
	content, err := m.encode()
	if err != nil {
		return err
	}
	if err := put(ctx, s, m.Archive+manifestSuffix, content); err != nil {
		return fmt.Errorf("cannot write the manifest: %w", err)
	}
	return nil
}

func parseRecipients(texts []string) (recipients []age.Recipient, prints []string, err error) {
	for i, text := range texts {
		r, err := node.ParseRecipient(text)
		if err != nil {
			return nil, nil, fmt.Errorf("recipient %d: not an age recipient", i+1)
		}
		recipients, prints = append(recipients, r), append(prints, Fingerprint(text))
	}
	if len(recipients) == 0 {
		return nil, nil, errors.New("no recipients")
	}
	return recipients, prints, nil
}

// counter computes size and SHA-256 of the data written to it.
type counter struct {
	hash.Hash
	size int64
}

func newCounter() *counter { return &counter{Hash: sha256.New()} }

func (c *counter) Write(p []byte) (int, error) {
	c.size += int64(len(p))
	return c.Hash.Write(p)
}

func (c *counter) sum() Sum { return Sum{c.size, hex.EncodeToString(c.Sum(nil))} }
