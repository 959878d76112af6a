package snapshot

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"sync"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
)

// download takes one snapshot and sends it to the branches. After a failure it cancels them with the reason. patience is that of [Taker.watch].
func (t *Taker) download(ctx context.Context, before cluster.SourceState, patience time.Duration, branches []*branch) {
	var helpers sync.WaitGroup
	defer helpers.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	helpers.Go(func() {
		for _, b := range branches {
			select {
			case <-b.ctx.Done():
			case <-ctx.Done():
			}
		}
		cancel(errAllFailed)
	})
	helpers.Go(func() { t.watch(ctx, before, patience, cancel) })

	m := Manifest{
		Schema: Schema, Taken: t.Now().UTC().Truncate(time.Second),
		ClusterName: t.ClusterName, ClusterID: before.ClusterID, NodeID: t.NodeID, Server: t.Server, Version: before.Version,
		Lineage: t.Lineage, Audit: t.Audit, Escrow: t.Escrow,
	}
	m.Archive = name(t.ClusterName, Owner(m.ClusterID, m.Lineage), m.Taken)
	for _, b := range branches {
		b.name <- m.Archive
	}
	out := &fanOut{ctx: ctx, branches: branches}
	if err := t.fill(ctx, before, &m, out); err != nil {
		for _, b := range branches {
			b.cancel(cmp.Or(context.Cause(ctx), err))
		}
		return
	}
	out.finish(m)
}

// fill writes the encrypted snapshot to out, and describes it in the manifest.
func (t *Taker) fill(ctx context.Context, before cluster.SourceState, m *Manifest, out io.Writer) error {
	recipients, prints, err := parseRecipients(t.Recipients)
	if err != nil {
		return err
	}
	m.Recipients = prints
	archive, err := t.Source.Open(ctx)
	if err != nil {
		return fmt.Errorf("cannot take a snapshot: %w", err)
	}
	err = stream(archive, m, out, recipients)
	archive.Close()
	if err != nil {
		return err
	}
	// If this server has lost leadership meanwhile, the archive may lack writes that the new active node has acknowledged.
	after, err := t.Source.State(ctx)
	if err != nil {
		return fmt.Errorf("cannot check that this node is still active: %w", err)
	}
	if !sameTerm(before, after) {
		return errChanged
	}
	return nil
}

func sameTerm(before, after cluster.SourceState) bool {
	return after.Unsealed && after.Active && after.Since == before.Since && after.ClusterID == before.ClusterID
}

const retryHint = "no action needed: the node that is active next takes the snapshot when its timer runs"

var (
	errChanged = hints.With(errors.New("the active node has changed during the snapshot"), retryHint)
	errWaiting = hints.With(errors.New("the snapshot was aborted because the server stopped responding, as it does while a step-down or a seal waits for the snapshot"), retryHint)
)

// watchInterval is the pause between two requests of [Taker.watch].
const watchInterval = 500 * time.Millisecond

// watch aborts the download when the server has not responded for the time of patience, or is no longer active.
//
// The server holds its state lock for reading until it has sent the last byte (switchedLockHandleRequest in Vault's request_handling.go), and
// only a closed connection ends that early. A step-down, a lost election, a seal, a restore and a shutdown all wait for that lock for writing,
// and while they do, every new request waits too, sys/health included. So one test detects all of them, whoever asked. A change of autopilot's
// configuration waits likewise for the lock of the Raft backend, and then blocks all writes and sys/leader.
//
// A copy on the local disk would not make this unnecessary: the partition is smaller than the server's, and a large snapshot takes minutes even
// at full speed.
func (t *Taker) watch(ctx context.Context, before cluster.SourceState, patience time.Duration, abort context.CancelCauseFunc) {
	silent := time.AfterFunc(watchInterval+patience, func() { abort(errWaiting) })
	defer silent.Stop()
	for range wait.Every(watchInterval).Delayed().Attempts(ctx) {
		now, err := t.Source.State(ctx)
		switch {
		case err != nil:
		case sameTerm(before, now):
			silent.Reset(watchInterval + patience)
		default:
			abort(errChanged)
		}
	}
}

// stream reads the server's archive once, and sends it to the verifier and, encrypted, to the sinks.
func stream(archive io.Reader, m *Manifest, out io.Writer, recipients []age.Recipient) error {
	plain, encrypted := newCounter(), newCounter()
	sealed, err := age.Encrypt(io.MultiWriter(encrypted, out), recipients...)
	if err != nil {
		return fmt.Errorf("cannot encrypt: %w", err)
	}
	type verdict struct {
		content Content
		keys    raftdata.Keys
		err     error
	}
	reader, writer := io.Pipe()
	verified := make(chan verdict, 1)
	go func() {
		var found details
		content, err := verifyInto(&found, reader)
		if err != nil {
			reader.CloseWithError(err) // stops the copy
		}
		verified <- verdict{content, found.keys, err}
	}()
	verifier := newQueue(writer, 4*chunkSize)
	_, copied := io.Copy(io.MultiWriter(verifier, plain, sealed), archive)
	copied = cmp.Or(copied, verifier.Close())
	writer.CloseWithError(copied)
	v := <-verified
	switch {
	case copied != nil && copied != v.err: //nolint:errorlint // The pipe returns the verifier's error unwrapped.
		return fmt.Errorf("the download of the snapshot was interrupted: %w", copied)
	case v.err != nil:
		return v.err
	}
	if err := sealed.Close(); err != nil {
		return err
	}
	m.Content = v.content
	m.Keys = v.keys
	m.Snapshot = plain.sum()
	m.Encrypted = encrypted.sum()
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
