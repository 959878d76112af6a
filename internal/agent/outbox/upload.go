package outbox

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

const (
	// pieceTimeout and timePerMiB end an upload to a store that has stopped responding.
	pieceTimeout = 30 * time.Second
	timePerMiB   = 10 * time.Second
	// uploadTime ends a run that works off a backlog, so that the other stores get their new pieces in the next run.
	uploadTime = time.Minute
)

// Upload copies the waiting pieces to the stores. Each store proceeds on its own, and the outbox learns each result.
// It returns an error unless every store then has all pieces.
func (c Client) Upload(ctx context.Context, stores []objectstore.Store) error {
	errs := make([]error, len(stores))
	end := time.Now().Add(uploadTime)
	var uploads sync.WaitGroup
	for i, store := range stores {
		uploads.Go(func() { errs[i] = c.uploadTo(ctx, store, end) })
	}
	uploads.Wait()
	return errors.Join(errs...)
}

// uploadTo goes on until no piece waits, because the outbox cannot start another upload meanwhile.
func (c Client) uploadTo(ctx context.Context, store objectstore.Store, end time.Time) error {
	for {
		waiting, err := call[[]Held](ctx, c, "waiting", request{Place: store.Name()})
		if err != nil || len(waiting) == 0 {
			return err
		}
		if time.Now().After(end) {
			return fmt.Errorf("%d pieces of the audit log still wait for %s", len(waiting), store.Name())
		}
		through, failure := c.copyPieces(ctx, store, waiting, end)
		if err := errors.Join(failure, c.report(ctx, store.Name(), through, failure)); err != nil {
			return fmt.Errorf("cannot upload audit entries to %s: %w", store.Name(), err)
		}
	}
}

// report also works after the end of ctx, so that an interrupted upload is not repeated.
func (c Client) report(ctx context.Context, store string, through Numbers, failure error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	result := request{Place: store, Through: through}
	if failure != nil {
		result.Error, result.Hint = hints.Line(failure), hints.Of(failure)
	}
	_, err := call[Status](ctx, c, "copied", result)
	return err
}

// copyPieces returns what the store has got, also after an error.
func (c Client) copyPieces(ctx context.Context, store objectstore.Store, waiting []Held, end time.Time) (Numbers, error) {
	through := Numbers{}
	for _, h := range waiting {
		if time.Now().After(end) {
			break
		}
		content, err := audittrail.In(c.Sink(), h.Cluster).Get(ctx, h.Piece)
		if errors.Is(err, objectstore.ErrNotFound) {
			continue // The outbox has deleted it meanwhile.
		}
		if err != nil {
			return through, err
		}
		if err := put(ctx, audittrail.In(store, h.Cluster), h.Piece, content); err != nil {
			return through, err
		}
		through[h.Piece.Stream] = h.Piece.Number
	}
	return through, nil
}

// put also succeeds if an earlier attempt has stored the piece, because a store may refuse to replace an object.
func put(ctx context.Context, store audittrail.Store, p audittrail.Piece, content []byte) error {
	ctx, cancel := context.WithTimeout(ctx, pieceTimeout+time.Duration(len(content)>>20)*timePerMiB)
	defer cancel()
	failure := store.Put(ctx, p, content)
	if failure == nil {
		return nil
	}
	if _, err := store.Get(ctx, p); err != nil {
		return failure
	}
	return nil
}
