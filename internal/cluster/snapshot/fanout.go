package snapshot

import "errors"

// branch is the way of an archive to one sink.
type branch struct {
	sink     Sink
	upload   Upload   // nil after a failure
	manifest Manifest // of the stored archive, if err is nil
	err      error
}

func (b *branch) fail(err error) {
	b.err = err
	if b.upload != nil {
		b.upload.Abort()
		b.upload = nil
	}
}

// fanOut writes to several uploads at the same time. It drops those that fail, and returns an error when none is left.
type fanOut map[*branch]*queue

var errAllFailed = errors.New("all sinks have failed")

func newFanOut(branches []*branch) fanOut {
	f := fanOut{}
	for _, b := range branches {
		if b.upload != nil {
			f[b] = newQueue(b.upload, defaultPart) // the next part is ready when one has been sent
		}
	}
	return f
}

func (f fanOut) Write(p []byte) (int, error) {
	for b, q := range f {
		if _, err := q.Write(p); err != nil {
			b.fail(q.Close())
			delete(f, b)
		}
	}
	if len(f) == 0 {
		return 0, errAllFailed
	}
	return len(p), nil
}

// Close waits until the uploads have got everything. They may be committed or aborted only then.
func (f fanOut) Close() error {
	result := errAllFailed
	for b, q := range f {
		if err := q.Close(); err != nil {
			b.fail(err)
		} else {
			result = nil
		}
	}
	return result
}
