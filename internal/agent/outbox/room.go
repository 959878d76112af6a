package outbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/logs"
)

const (
	// keepUploaded is how long a node keeps the pieces that every store has.
	keepUploaded = 30 * 24 * time.Hour
	// settleTime is how long the room of a deleted file may take to appear, because a reader still has the file open.
	settleTime = 3 * time.Second
)

// Losses count what was deleted without a copy, since the partition was made.
type Losses struct {
	LostPieces uint64    `json:"lost_pieces,omitempty"`
	LostBytes  uint64    `json:"lost_bytes,omitempty"` // of entries that were never sealed
	LostAt     time.Time `json:"lost_at,omitzero"`     // the last loss
}

// room is the partition, as the deletions of one pass change it.
type room struct {
	logs.Audit
	used    uint64 // by audit files and pieces
	allowed uint64
	least   uint64 // up to this, the room of the audit log is not worth freeing
}

func (r *room) free(size int64) {
	r.Available += uint64(size)
	r.used -= uint64(size)
}

func (r *room) take(size int64) {
	r.Available -= min(r.Available, uint64(size))
	r.used += uint64(size)
}

func (r *room) isShort() bool { return r.used > r.least && r.IsShortOfRoom() || r.used > r.allowed }

// isExhausted is false if another program has taken the room, because giving up entries would not help for long.
func (r *room) isExhausted() bool { return r.IsNearlyFull() && r.used > min(r.allowed, r.Size/2) }

// makeRoom deletes what has a copy while the partition is short of room. It gives up other entries only if the
// server could otherwise soon not write.
func (o *Outbox) makeRoom(ctx context.Context) error {
	return o.withRawFiles(func(files []rawFile) error {
		r, err := o.measure(files)
		if err != nil {
			return err
		}
		if err := o.deleteSealedFiles(files, r); err != nil {
			return err
		}
		if !r.isShort() {
			return o.moveMissed(ctx, r)
		}
		isSpare := func(h Held) bool { return r.isShort() && o.state.hasCopy(h.Piece) && o.state.isInEveryStore(h.Piece) }
		if err := o.deletePieces(ctx, r, isSpare); err != nil {
			return err
		}
		if !r.isExhausted() || o.expectsRoom(files, r) {
			return nil
		}
		return o.giveUpOldest(ctx, files, r)
	})
}

func (o *Outbox) measure(files []rawFile) (*room, error) {
	partition, err := logs.ReadAudit(o.directory())
	if err != nil {
		return nil, err
	}
	r := &room{Audit: partition, allowed: o.share(partition.Size)}
	r.least = min(o.Retention.Size*o.Retention.ExpectedFiles(), partition.Size/10)
	for _, f := range files {
		r.used += uint64(f.Size)
	}
	for _, h := range o.held {
		if !h.isOnVar {
			r.used += uint64(h.Bytes)
		}
	}
	return r, nil
}

func (o *Outbox) deleteSealedFiles(files []rawFile, r *room) error {
	closed := closedFiles(files)
	for i, f := range closed {
		isSurplus := uint64(len(closed)-i) > o.Retention.ExpectedFiles()
		if f.unsealed() > 0 || !isSurplus && !r.isShort() {
			continue
		}
		if err := o.deleteFile(f, r); err != nil {
			return err
		}
	}
	return nil
}

func (o *Outbox) deleteFile(f rawFile, r *room) error {
	if err := os.Remove(f.Name); err != nil {
		return fmt.Errorf("cannot make room: %w", err)
	}
	r.free(f.Size)
	o.deletedAt = o.Now()
	return nil
}

// deletePieces asks about each piece, the oldest first.
func (o *Outbox) deletePieces(ctx context.Context, r *room, goes func(Held) bool) error {
	var failure error
	o.held = slices.DeleteFunc(o.held, func(h Held) bool {
		if failure != nil || !goes(h) {
			return false
		}
		failure = o.deletePiece(ctx, h)
		if failure != nil {
			return false
		}
		if !h.isOnVar {
			r.free(h.Bytes)
		}
		return true
	})
	return failure
}

// deletePiece leaves it to the caller to drop the piece from those that are held, and to save a loss.
func (o *Outbox) deletePiece(ctx context.Context, h Held) error {
	if err := o.storeOf(h).Remove(ctx, h.Piece); err != nil {
		return fmt.Errorf("cannot delete a piece: %w", err)
	}
	o.deletedAt = o.Now()
	if !o.state.hasCopy(h.Piece) {
		o.Log.Error("audit entries are lost: deleted a piece that has no copy", "piece", h.Piece.Name())
		o.state.Losses.LostPieces++
		o.state.Losses.LostAt = o.Now().UTC()
	}
	return nil
}

// expectsRoom reports whether waiting will free the partition without a loss.
func (o *Outbox) expectsRoom(files []rawFile, r *room) bool {
	if o.Now().Sub(o.deletedAt) < settleTime {
		return true
	}
	if o.sealFailure != nil || len(files) == 0 {
		return false
	}
	awaitsSealing := slices.ContainsFunc(closedFiles(files), func(f rawFile) bool { return f.unsealed() > 0 })
	open := uint64(files[len(files)-1].Size)
	afterRotation := r.Audit
	afterRotation.Available += open
	awaitsRotation := open > o.Retention.Size && !afterRotation.IsNearlyFull()
	return awaitsSealing || awaitsRotation
}

// giveUpOldest leaves a gap in the stream's numbers, by which every reader sees the loss.
func (o *Outbox) giveUpOldest(ctx context.Context, files []rawFile, r *room) error {
	before := o.state.Losses
	// A store that is down misses these, but they are not lost.
	err := o.deletePieces(ctx, r, func(h Held) bool { return r.isExhausted() && o.state.hasCopy(h.Piece) })
	if err == nil {
		err = o.deletePieces(ctx, r, func(h Held) bool { return r.isExhausted() && !h.isOnVar })
	}
	for _, f := range closedFiles(files) {
		if err != nil || !r.isExhausted() {
			break
		}
		err = o.giveUpFile(f, r)
	}
	if o.state.Losses == before {
		return err
	}
	return errors.Join(err, o.save())
}

func (o *Outbox) giveUpFile(f rawFile, r *room) error {
	if err := o.deleteFile(f, r); err != nil {
		return err
	}
	o.Log.Error("audit entries are lost: deleted a file that could not be sealed", "file", f.Name, "bytes", f.unsealed())
	w, _ := o.writer() // A piece without a file needs no recipients.
	o.state.Head = w.Lost(f.Modified)
	o.state.Losses.LostBytes += uint64(f.unsealed())
	o.state.Losses.LostAt = o.Now().UTC()
	return nil
}

// expire deletes old pieces. A piece without a copy stays, so that a wrong clock cannot cost entries.
func (o *Outbox) expire(ctx context.Context) error {
	if !o.state.Settings.IsOn() {
		return nil
	}
	return o.deletePieces(ctx, &room{}, func(h Held) bool {
		p := h.Piece
		age := o.Now().Sub(p.Last)
		isExpired := age > o.state.Settings.KeepFor && o.state.hasCopy(p)
		isRedundant := age > keepUploaded && len(o.state.Settings.Stores) > 0 && o.state.isInEveryStore(p)
		return isExpired || isRedundant
	})
}
