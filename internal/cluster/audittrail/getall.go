package audittrail

import "context"

// Reading ahead hides the latency of an object store. It pauses after a large piece, which bounds the memory.
const (
	readAhead = 4
	largeFile = 2 << 20
)

// GetAll calls each for every piece in the given order, with the results of [Store.Get]. An error of each ends it.
func (s Store) GetAll(ctx context.Context, pieces []Piece, each func(p Piece, content []byte, err error) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		content []byte
		err     error
	}
	var started []chan result // for the piece that is due, and for those after it
	ahead := 1
	for i, due := range pieces {
		for len(started) < ahead && i+len(started) < len(pieces) {
			p := pieces[i+len(started)]
			done := make(chan result, 1)
			started = append(started, done)
			go func() {
				content, err := s.Get(ctx, p)
				done <- result{content, err}
			}()
		}
		got := <-started[0]
		started = started[1:]
		ahead = readAhead
		if len(got.content) > largeFile {
			ahead = 1
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := each(due, got.content, got.err); err != nil {
			return err
		}
	}
	return nil
}
