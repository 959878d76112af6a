package snapshot

import "io"

// chunkSize is large enough that handing a chunk to another goroutine costs nothing beside the work on it.
const chunkSize = 256 << 10

// queue is a buffered writer that writes in a goroutine of its own. A chain of them runs at the speed of its slowest stage, where plain
// writers would add up their times. An error is returned by a later Write, or by Close.
type queue struct {
	chunk      []byte // being filled
	full, free chan []byte
	ended      chan struct{}
	err        error // valid after ended
}

// newQueue returns a queue that holds up to size bytes. It must be closed, once.
func newQueue(w io.Writer, size int) *queue {
	chunks := size / chunkSize
	q := &queue{full: make(chan []byte, chunks), free: make(chan []byte, chunks), ended: make(chan struct{})}
	for range chunks {
		q.free <- nil // allocated on first use: most archives are small
	}
	go func() {
		defer close(q.ended)
		for chunk := range q.full {
			if _, q.err = w.Write(chunk); q.err != nil {
				return
			}
			q.free <- chunk[:0]
		}
	}()
	return q
}

func (q *queue) Write(p []byte) (written int, _ error) {
	for written < len(p) {
		if q.chunk == nil {
			select {
			case q.chunk = <-q.free:
			case <-q.ended:
				return written, q.err
			}
			if q.chunk == nil {
				q.chunk = make([]byte, 0, chunkSize)
			}
		}
		n := min(chunkSize-len(q.chunk), len(p)-written)
		q.chunk = append(q.chunk, p[written:written+n]...)
		written += n
		if len(q.chunk) == chunkSize {
			q.full <- q.chunk
			q.chunk = nil
		}
	}
	return written, nil
}

// Close waits until everything is written.
func (q *queue) Close() error {
	if q.chunk != nil {
		q.full <- q.chunk
	}
	close(q.full)
	<-q.ended
	return q.err
}
