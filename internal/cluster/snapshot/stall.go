package snapshot

import (
	"context"
	"fmt"
	"io"
	"time"
)

// maxStall is how long the work for a sink may make no progress. It is enough for a part of 8 MiB at 14 kB/s.
const maxStall = 10 * time.Minute

// guardStalls returns a context that ends when no call of the returned sink has returned for maxStall. The timeouts of an HTTP client do not
// cover a store that stops in the middle of a body.
func guardStalls(ctx context.Context, s Sink) (_ context.Context, _ Sink, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(maxStall, func() { cancel(fmt.Errorf("no progress for %v", maxStall)) })
	return ctx, guardedSink{s, func() { timer.Reset(maxStall) }}, func() { timer.Stop(); cancel(nil) }
}

type guardedSink struct {
	Sink
	progress func()
}

func (g guardedSink) Create(ctx context.Context, name string) (Upload, error) {
	defer g.progress()
	u, err := g.Sink.Create(ctx, name)
	if err != nil {
		return nil, err
	}
	return guardedUpload{u, g.progress}, nil
}

func (g guardedSink) List(ctx context.Context) ([]Object, error) {
	defer g.progress()
	return g.Sink.List(ctx)
}

func (g guardedSink) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	defer g.progress()
	r, err := g.Sink.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	return guardedReader{r, g.progress}, nil
}

func (g guardedSink) Remove(ctx context.Context, name string) error {
	defer g.progress()
	return g.Sink.Remove(ctx, name)
}

type guardedUpload struct {
	Upload
	progress func()
}

func (g guardedUpload) Write(p []byte) (int, error) {
	defer g.progress()
	return g.Upload.Write(p)
}

func (g guardedUpload) Commit() error {
	defer g.progress()
	return g.Upload.Commit()
}

type guardedReader struct {
	io.ReadCloser
	progress func()
}

func (g guardedReader) Read(p []byte) (int, error) {
	defer g.progress()
	return g.ReadCloser.Read(p)
}
