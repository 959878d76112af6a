package auditsearch

import (
	"context"
	"errors"
	"iter"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

// download reads pieces from one source, many of them with one request.
type download struct {
	auditfetch.Source
	coming []audittrail.Piece // what next will return
	next   func() (file, bool)
	stop   func()
	err    error // with which the request has ended

	failures int // of requests in a row that have returned nothing
}

// file is the content of a piece, or why the source could not give it.
type file struct {
	content []byte
	err     error
}

// maxFailures ends the requests to a source that has gone away, each of which may take as long as a timeout.
const maxFailures = 2

var errStopped = errors.New("the download has ended early")

// get returns a piece's file. If that takes a new request, it also asks for the pieces that following returns.
func (d *download) get(ctx context.Context, p audittrail.Piece, following func() []audittrail.Piece) ([]byte, error) {
	for d.failures < maxFailures && ctx.Err() == nil {
		// A request also ends if a pager has kept the search waiting.
		isNew := len(d.coming) == 0 || d.coming[0] != p
		if isNew {
			d.request(ctx, append([]audittrail.Piece{p}, following()...))
		}
		if f, more := d.next(); more {
			d.coming = d.coming[1:]
			d.failures = 0
			return f.content, f.err
		}
		d.coming = nil
		if isNew {
			d.failures++
		}
	}
	return nil, errors.Join(ctx.Err(), d.err)
}

func (d *download) request(ctx context.Context, pieces []audittrail.Piece) {
	d.close()
	d.coming = pieces
	d.next, d.stop = iter.Pull(func(yield func(file) bool) {
		d.err = errStopped
		err := d.GetAll(ctx, pieces, func(_ audittrail.Piece, content []byte, err error) error {
			if !yield(file{content, err}) {
				return errStopped
			}
			return nil
		})
		if err != nil {
			d.err = err
		}
	})
}

func (d *download) close() {
	if d.stop != nil {
		d.stop()
	}
	d.coming = nil
}
