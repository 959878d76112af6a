package image

import "context"

// background runs a function concurrently with the steps.
type background struct {
	cancel context.CancelFunc
	ended  chan struct{}
	err    error
}

func (b *background) start(ctx context.Context, run func(context.Context) error) {
	ctx, b.cancel = context.WithCancel(ctx)
	b.ended = make(chan struct{})
	go func() {
		defer close(b.ended)
		b.err = run(ctx)
	}()
}

func (b *background) started() bool { return b.ended != nil }

func (b *background) wait(ctx context.Context) error {
	select {
	case <-b.ended:
		return b.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (b *background) stop() {
	if b.started() {
		b.cancel()
		<-b.ended
	}
}
