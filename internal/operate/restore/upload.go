package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// heldBack is how much of the file's end waits for the approval. The checksums are there, without which the server applies nothing.
	heldBack = 1 << 20
	// maxAttempts bounds the uploads that a broken connection or a change of the active node may cost. The server cannot resume one.
	maxAttempts = 3
)

// upload sends the archive. released reports whether the server may have taken all of it, in which case even an error leaves the outcome open.
func (r *run) upload(ctx context.Context) (released bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	approved, ended := make(chan struct{}), make(chan struct{})
	defer func() { cancel(nil); <-ended }()
	go func() {
		defer close(ended)
		if err := r.approve(ctx, sync.OnceFunc(func() { close(approved) })); err != nil {
			cancel(err)
		}
	}()
	if r.verifiesFirst() {
		<-ended
	}
	for attempt := 1; ctx.Err() == nil; attempt++ {
		released, err = r.send(ctx, approved)
		// After an internal error the server may still apply the archive, for example if only its audit log has failed.
		if fromServer(err) && (vault.NotForwarded(err) || vault.StatusCode(err) < http.StatusInternalServerError) {
			released = false
		}
		if released || ctx.Err() == nil && (attempt == maxAttempts || fromServer(err) && !vault.NotForwarded(err)) {
			return released, explain(err)
		}
		// A damaged file also breaks the upload. The verification names the reason, and ends the context.
		if <-ended; ctx.Err() != nil {
			break
		}
		r.printf("the upload has failed, and starts again: %v", hints.Render(err))
		active, err := r.finder.Await(ctx, r.before, r.pace.election)
		if err != nil {
			return false, err
		}
		r.active.Close()
		r.active = active
	}
	return false, context.Cause(ctx)
}

// fromServer reports whether an error is the server's own response, and not a broken connection or the response of a proxy.
func fromServer(err error) bool {
	response, ok := errors.AsType[*vault.ResponseError](err)
	return ok && (response.Errors != "" || response.StatusCode == http.StatusTemporaryRedirect)
}

// explain adds the remedy to the errors that a node's limits cause.
func explain(err error) error {
	switch {
	case err == nil:
		return nil
	case strings.Contains(err.Error(), " /tmp/snapshot") && strings.Contains(err.Error(), "no space left"):
		return hints.With(err, "the server's temporary directory is full; in images without the control vault-scratch-on-data it has only 64 MiB: see imagebuild help restore-limits")
	case strings.Contains(err.Error(), "no space left"):
		return hints.With(err, "the node's data partition is full; give it a larger disk: see imagebuild help enlarge-disk")
	case fromServer(err) && strings.Contains(err.Error(), "i/o timeout"):
		return hints.With(err, "the upload has exceeded the server's http_read_timeout; run the command closer to the node, or raise the parameter upload_timeout: see imagebuild help restore-limits")
	}
	return err
}

// send makes one attempt.
func (r *run) send(ctx context.Context, approved <-chan struct{}) (released bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	file := &gatedFile{ctx: ctx, file: r.archive.file, size: r.archive.size, approved: approved}
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		cancel(r.watch(ctx, file))
	}()
	plain, err := snapshot.Decrypt(file, r.archive.identities)
	if err == nil {
		err = r.active.Upload(ctx, r.uploadPath(), r.Token.Reveal(), plain)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	cancel(nil)
	<-watched
	if released = file.end(); err == nil && !released {
		err = errors.New("the server has reported success before it had the whole backup")
	}
	return released, err
}

// watch prints the progress until the context ends. It returns an error if the upload stands still.
func (r *run) watch(ctx context.Context, file *gatedFile) error {
	r.printf("sending %s", Size(file.size))
	began := time.Now()
	last, moved := int64(0), began
	for range wait.Every(r.pace.progress).Delayed().Attempts(ctx) {
		sent := file.offset.Load()
		if sent != last || file.waiting.Load() {
			last, moved = sent, time.Now()
		}
		limit := r.pace.stall
		if sent == file.size {
			limit = r.Patience // the server writes the snapshot to its disk before it responds
		}
		if time.Since(moved) > limit {
			return fmt.Errorf("the upload has made no progress for %s", limit)
		}
		rate := float64(max(sent, 1)) / time.Since(began).Seconds()
		left := time.Duration(float64(file.size-sent)/rate) * time.Second
		r.printf("sent %s of %s (%d%%) at %s/s, %s left", Size(sent), Size(file.size), sent*100/file.size, Size(int64(rate)), left)
	}
	return nil
}

// The states of a gatedFile.
const (
	gateShut = iota
	gatePassed
	gateEnded // shut for good
)

// gatedFile reads a file, but its last bytes only after the approval.
type gatedFile struct {
	ctx      context.Context
	file     io.ReaderAt
	size     int64
	approved <-chan struct{}
	offset   atomic.Int64
	waiting  atomic.Bool
	gate     atomic.Int32
}

func (g *gatedFile) Read(p []byte) (int, error) {
	offset := g.offset.Load()
	if free := g.size - heldBack - offset; free > 0 {
		p = p[:min(int64(len(p)), free)]
	} else if err := g.pass(); err != nil {
		return 0, err
	}
	n, err := g.file.ReadAt(p, offset)
	g.offset.Add(int64(n))
	return n, err
}

func (g *gatedFile) pass() error {
	g.waiting.Store(true)
	defer g.waiting.Store(false)
	select {
	case <-g.approved:
		if g.gate.CompareAndSwap(gateShut, gatePassed); g.gate.Load() == gatePassed {
			return nil
		}
	case <-g.ctx.Done():
	}
	return context.Cause(g.ctx)
}

// end reports whether the last bytes were released, and keeps it so: a transport may go on reading after its request has failed. The context has ended.
func (g *gatedFile) end() (released bool) { return !g.gate.CompareAndSwap(gateShut, gateEnded) }
