package outbox

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

// The second audit device seals the entries that the file has missed, into a store on /var. The outbox holds those
// pieces where they are, so that they leave the node even while the audit partition is full.

func (o *Outbox) missedFiles() snapshot.File {
	return snapshot.File{Directory: filepath.Join(o.Root, node.MissedAuditDirectory)}
}

func (o *Outbox) missedStore(cluster string) audittrail.Store {
	return audittrail.In(o.missedFiles(), cluster)
}

func (o *Outbox) storeOf(h Held) audittrail.Store {
	if h.isOnVar {
		return o.missedStore(h.Cluster)
	}
	return o.store(h.Cluster)
}

// findMissed holds the second device's new pieces.
func (o *Outbox) findMissed(ctx context.Context) error {
	if !o.state.Settings.IsOn() {
		return nil
	}
	clusters, err := o.missedFiles().Folder(audittrail.Folder).Folders(ctx)
	for _, cluster := range clusters {
		err = errors.Join(err, o.findMissedOf(ctx, cluster))
	}
	if err != nil {
		return fmt.Errorf("cannot list the pieces of the second audit device: %w", err)
	}
	return nil
}

func (o *Outbox) findMissedOf(ctx context.Context, cluster string) error {
	pieces, err := o.missedStore(cluster).ListSince(ctx, time.Time{})
	if err != nil || len(pieces) == 0 {
		return err
	}
	places := map[string]int{}
	for i, h := range o.held {
		places[h.Piece.Sum] = i
	}
	for _, listed := range pieces {
		if i, isHeld := places[listed.Piece.Sum]; isHeld {
			o.held[i].isOnVar = true // This repeats a move that was interrupted.
			continue
		}
		o.held = append(o.held, Held{Listed: listed, Cluster: cluster, isOnVar: true})
		o.state.noteOther(listed.Piece)
	}
	return nil
}

// moveMissed moves the pieces to the audit partition while that has room.
func (o *Outbox) moveMissed(ctx context.Context, r *room) error {
	for i, h := range o.held {
		if !h.isOnVar || r.isShort() {
			continue
		}
		content, err := o.storeOf(h).Get(ctx, h.Piece)
		if err == nil {
			err = o.store(h.Cluster).Put(ctx, h.Piece, content)
		}
		if err == nil {
			err = o.storeOf(h).Remove(ctx, h.Piece)
		}
		if err != nil {
			return fmt.Errorf("cannot move a piece of the second audit device: %w", err)
		}
		o.held[i].isOnVar = false
		r.take(h.Bytes)
	}
	return nil
}
