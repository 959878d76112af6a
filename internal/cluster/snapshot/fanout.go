package snapshot

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// branch is the way of an archive from the download to one sink. Either side ends it early by cancelling it with the reason.
type branch struct {
	ctx      context.Context //nolint:containedctx // For the lifetime of one upload.
	cancel   context.CancelCauseFunc
	name     chan string   // receives the name of the archive before any chunk
	chunks   chan []byte   // closed when the archive is complete and verified
	rest     []byte        // the end of the archive; valid when chunks is closed
	manifest Manifest      // valid when chunks is closed
	delayed  time.Duration // for how long it has kept other branches waiting
}

// newBranch returns a branch that holds one part, so the next part is ready when the sink has accepted one.
func newBranch(ctx context.Context) *branch {
	b := &branch{name: make(chan string, 1), chunks: make(chan []byte, objectstore.DefaultPart/chunkSize)}
	b.ctx, b.cancel = context.WithCancelCause(ctx)
	return b
}

// maxDelay is for how long a sink may keep the others waiting. After that it gets a snapshot of its own.
const maxDelay = 10 * time.Second

var (
	errAllFailed = errors.New("all sinks have failed")
	errLagging   = errors.New("the sink is slower than the others")
)

// fanOut sends an archive to several branches. It drops those that fail or lag, and returns an error when none is left.
type fanOut struct {
	ctx      context.Context //nolint:containedctx // For the lifetime of one download.
	branches []*branch
	chunk    []byte // being filled
}

func (f *fanOut) Write(p []byte) (int, error) {
	if f.chunk == nil {
		f.chunk = make([]byte, 0, chunkSize)
	}
	n := min(chunkSize-len(f.chunk), len(p))
	if f.chunk = append(f.chunk, p[:n]...); len(f.chunk) < chunkSize {
		return n, nil
	}
	if err := f.send(); err != nil {
		return n, err
	}
	rest, err := f.Write(p[n:])
	return n + rest, err
}

// send passes the chunk to each branch.
func (f *fanOut) send() error {
	chunk := f.chunk
	f.chunk = nil
	for _, b := range f.branches {
		if err := f.sendTo(b, chunk); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(f.branches, func(b *branch) bool { return b.ctx.Err() == nil }) {
		return errAllFailed
	}
	return nil
}

// lagInterval is how often the other branches are looked at while one is full.
const lagInterval = 100 * time.Millisecond

// sendTo waits until a branch accepts the chunk or is dropped. The wait counts as a delay if another branch has nothing to do.
func (f *fanOut) sendTo(b *branch, chunk []byte) error {
	idle := func(o *branch) bool { return o != b && o.ctx.Err() == nil && len(o.chunks) == 0 }
	for sent := false; !sent; {
		began, full := time.Now(), len(b.chunks) == cap(b.chunks)
		select {
		case b.chunks <- chunk:
			sent = true
		case <-b.ctx.Done():
			return nil
		case <-f.ctx.Done():
			return context.Cause(f.ctx)
		case <-time.After(lagInterval):
		}
		if full && slices.ContainsFunc(f.branches, idle) {
			if b.delayed += time.Since(began); b.delayed >= maxDelay {
				b.cancel(errLagging)
			}
		}
	}
	return nil
}

// finish tells the branches that the archive is complete. It waits for none of them.
func (f *fanOut) finish(m Manifest) {
	for _, b := range f.branches {
		b.manifest, b.rest = m, f.chunk
		close(b.chunks)
	}
}
