package auditfetch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Recent is the period whose pieces the routine commands check. A search checks the period that it reads.
const Recent = 30 * 24 * time.Hour

// maxNamed limits the failed pieces that an error names for one source and month.
const maxNamed = 5

// Copier copies pieces into a folder of backups. It deletes nothing, and replaces only a damaged file.
type Copier struct {
	Folder string
	// CheckFolder returns an error while the folder is not the one that it should be. It may be nil.
	CheckFolder func() error
	// Expired reports whether the folder's retention would delete a piece, which is then left in its store. It may be nil.
	Expired func(audittrail.Piece) bool
	// Pieces and Bytes count what it has copied.
	Pieces int
	Bytes  int64

	intact map[audittrail.Piece]bool // what it has written or read in the folder
}

// FromStore copies the pieces of a cluster that the folder lacks. After an error, it has still copied what it could.
func (c *Copier) FromStore(ctx context.Context, store Source, cluster string) error {
	if c.Expired != nil {
		store = unexpired{store, c.Expired}
	}
	return c.copy(ctx, store, cluster, time.Time{}, time.Now().Add(-Recent), func(audittrail.Piece, bool) {})
}

// unexpired is a source without its expired pieces.
type unexpired struct {
	Source
	isExpired func(audittrail.Piece) bool
}

func (s unexpired) List(ctx context.Context, month string) ([]audittrail.Listed, error) {
	pieces, err := s.Source.List(ctx, month)
	return slices.DeleteFunc(pieces, func(l audittrail.Listed) bool { return s.isExpired(l.Piece) }), err
}

// FromSinks copies the pieces of all clusters in some object stores.
func (c *Copier) FromSinks(ctx context.Context, blocks []node.SnapshotSink, user snapshot.User) error {
	var errs []error
	for _, block := range blocks {
		errs = append(errs, c.fromSink(ctx, block, user))
	}
	return errors.Join(errs...)
}

func (c *Copier) fromSink(ctx context.Context, block node.SnapshotSink, user snapshot.User) error {
	sink, err := user.Open(block)
	if err != nil {
		return fmt.Errorf("list the audit log in %s: %w", block.Name(), err)
	}
	clusters, err := clustersIn(ctx, sink)
	if err != nil {
		return fmt.Errorf("list the audit log in %s: %w", block.Name(), err)
	}
	var errs []error
	for _, cluster := range clusters {
		errs = append(errs, c.FromStore(ctx, audittrail.In(sink, cluster), cluster))
	}
	return errors.Join(errs...)
}

// FromOutbox copies a node's pieces from the month of since on, and tells the node which of them are safe. It returns
// the node's status after that.
func (c *Copier) FromOutbox(ctx context.Context, n *nodeclient.Node, cluster string, since time.Time) (operator.AuditStatus, error) {
	var done progress
	copyErr := c.copy(ctx, Remote{Node: n}, cluster, since, time.Time{}, done.note)
	if errors.As(copyErr, new(unlistedError)) { // An unlisted piece may have any number.
		return operator.AuditStatus{}, copyErr
	}
	if err := c.checkFolder(); err != nil { // The node may delete what it is told about.
		return operator.AuditStatus{}, errors.Join(copyErr, err)
	}
	news := messages.NoteFetchedParameters{Through: done.through()}
	status, err := nodeclient.Call[operator.AuditStatus](ctx, n, operator.NoteFetched, news, nodeclient.Options{})
	if err != nil {
		err = fmt.Errorf("tell %s which pieces of its audit log have a copy: %w", n.Address, err)
	}
	return status, errors.Join(copyErr, err)
}

func (c *Copier) checkFolder() error {
	if c.CheckFolder == nil {
		return nil
	}
	return c.CheckFolder()
}

// unlistedError means that nobody knows which pieces a copy lacks.
type unlistedError struct{ error }

func (e unlistedError) Unwrap() error { return e.error }

// copy calls note for each piece of the source. Of the files that are there already, it reads only those since checkSince.
func (c *Copier) copy(ctx context.Context, from Source, cluster string, since, checkSince time.Time, note func(p audittrail.Piece, hasCopy bool)) error {
	unlisted := func(err error) error {
		return unlistedError{fmt.Errorf("list the audit log in %s: %w", from.Name(), err)}
	}
	if !names.IsName(cluster) {
		return unlisted(fmt.Errorf("%.80q is not the name of a cluster", cluster))
	}
	if err := c.checkFolder(); err != nil {
		return unlistedError{err}
	}
	months, err := from.Months(ctx, since)
	if err != nil {
		return unlisted(err)
	}
	if c.intact == nil {
		c.intact = map[audittrail.Piece]bool{}
	}
	into := Local(c.Folder, cluster)
	var errs []error
	for _, month := range months {
		offered, err := from.List(ctx, month)
		if err != nil {
			return errors.Join(append(errs, unlisted(err))...)
		}
		lacking, err := c.lacking(ctx, into, month, offered, checkSince)
		if err != nil {
			return errors.Join(append(errs, unlistedError{err})...)
		}
		errs = append(errs, c.download(ctx, from, into, lacking))
		for _, l := range offered {
			note(l.Piece, c.intact[l.Piece])
		}
	}
	return errors.Join(errs...)
}

// lacking returns the offered pieces that the folder does not have, or has in a damaged file.
func (c *Copier) lacking(ctx context.Context, into audittrail.Store, month string, offered []audittrail.Listed, checkSince time.Time) ([]audittrail.Piece, error) {
	present, err := into.List(ctx, month)
	if err != nil {
		return nil, fmt.Errorf("list the audit log in %s: %w", c.Folder, err)
	}
	sizes := map[audittrail.Piece]int64{}
	for _, l := range present {
		sizes[l.Piece] = l.Bytes
	}
	var lacking []audittrail.Piece
	for _, l := range offered {
		size, isPresent := sizes[l.Piece]
		isOldAndWhole := size == l.Bytes && l.Piece.Last.Before(checkSince)
		if !isPresent || (!isOldAndWhole && !c.isIntact(ctx, into, l.Piece)) {
			lacking = append(lacking, l.Piece)
		}
	}
	return lacking, ctx.Err()
}

func (c *Copier) isIntact(ctx context.Context, into audittrail.Store, p audittrail.Piece) bool {
	if !c.intact[p] && ctx.Err() == nil {
		_, err := into.Get(ctx, p)
		c.intact[p] = err == nil
	}
	return c.intact[p]
}

// download passes over a piece that has expired since it was listed.
func (c *Copier) download(ctx context.Context, from Source, into audittrail.Store, pieces []audittrail.Piece) error {
	var failures []error
	err := from.GetAll(ctx, pieces, func(p audittrail.Piece, content []byte, failure error) error {
		if errors.Is(failure, snapshot.ErrNotFound) {
			return nil
		}
		if failure != nil {
			failures = append(failures, fmt.Errorf("fetch %s from %s: %w", p.Name(), from.Name(), failure))
			return nil
		}
		if err := into.Put(ctx, p, content); err != nil {
			return err
		}
		c.intact[p] = true
		c.Pieces++
		c.Bytes += int64(len(content))
		return nil
	})
	if further := len(failures) - maxNamed; further > 0 {
		failures = append(failures[:maxNamed], fmt.Errorf("%d further pieces in %s have failed", further, from.Name()))
	}
	if err != nil {
		failures = append(failures, fmt.Errorf("copy the audit log from %s to %s: %w", from.Name(), c.Folder, err))
	}
	return errors.Join(failures...)
}

// progress finds the number up to which each stream has a copy. Pieces may come in any order, as after a step of the clock.
type progress struct {
	highest, firstFailed map[string]uint64
}

func (p *progress) note(piece audittrail.Piece, hasCopy bool) {
	if p.highest == nil {
		p.highest = map[string]uint64{}
		p.firstFailed = map[string]uint64{}
	}
	p.highest[piece.Stream] = max(p.highest[piece.Stream], piece.Number)
	failed, hasFailed := p.firstFailed[piece.Stream]
	if !hasCopy && (!hasFailed || piece.Number < failed) {
		p.firstFailed[piece.Stream] = piece.Number
	}
}

func (p *progress) through() map[string]uint64 {
	through := maps.Clone(p.highest)
	for stream, failed := range p.firstFailed {
		through[stream] = failed - 1
	}
	return through
}
