package outbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// Status is the state of a node's outbox. It contains no entry and no secret.
type Status struct {
	At      time.Time `json:"at"`
	Sealing bool      `json:"sealing"` // node.hcl has a snapshot block
	// Heads are the newest pieces of this partition's streams, and Copied says how far those are in a store or were fetched.
	Heads  []audittrail.Piece `json:"heads,omitempty"`
	Copied Numbers            `json:"copied,omitempty"`
	// OnlyHereSince is the time of the oldest entry without a copy, sealed or not. It is zero if there is none.
	OnlyHereSince time.Time `json:"only_here_since,omitzero"`
	OnlyHere      int       `json:"only_here,omitempty"` // pieces without a copy
	UnsealedBytes int64     `json:"unsealed_bytes,omitempty"`
	Losses
	Error  string        `json:"error,omitempty"` // why the outbox cannot seal or make room
	Stores []StoreStatus `json:"stores,omitempty"`
}

// StoreStatus is the state of the upload to one object store.
type StoreStatus struct {
	Name         string    `json:"name"`
	Waiting      int       `json:"waiting,omitempty"` // pieces
	WaitingSince time.Time `json:"waiting_since,omitzero"`
	Error        string    `json:"error,omitempty"` // of the last attempt
	Hint         string    `json:"hint,omitempty"`
	TriedAt      time.Time `json:"tried_at,omitzero"`
}

var statusFormat = stored.Format[Status]{Schema: "strongroom.outbox-status/v1"}

// ReadStatus returns what the outbox below root has last published, or nil if it has not.
func ReadStatus(root string) (*Status, error) {
	s, err := statusFormat.ReadFile(filepath.Join(root, StatusPath))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &s, nil
}

func (s Status) waitsForUpload() bool {
	return slices.ContainsFunc(s.Stores, func(store StoreStatus) bool { return store.Waiting > 0 })
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func (o *Outbox) status() Status {
	s := Status{At: o.Now().UTC(), Sealing: o.state.Settings.IsOn(), Heads: o.state.heads(), Copied: Numbers{}, Losses: o.state.Losses}
	if failure := errors.Join(o.sealFailure, o.missedFailure, o.roomFailure); failure != nil {
		s.Error = hints.Render(failure)
	}
	if o.unsealedBytes > 0 {
		s.UnsealedBytes = o.unsealedBytes
		s.OnlyHereSince = o.unsealedSince.UTC()
	}
	for _, copied := range o.state.Copies {
		for stream, number := range copied {
			s.Copied[stream] = max(s.Copied[stream], number)
		}
	}
	for _, h := range o.held {
		if !s.Copied.Includes(h.Piece) {
			s.OnlyHere++
			s.OnlyHereSince = earlier(s.OnlyHereSince, h.Piece.First)
		}
	}
	for _, name := range o.state.Settings.Stores {
		store := o.attempts[name]
		store.Name = name
		for _, h := range o.waitingFor(name) {
			store.Waiting++
			store.WaitingSince = earlier(store.WaitingSince, h.Piece.First)
		}
		s.Stores = append(s.Stores, store)
	}
	return s
}

func (o *Outbox) waitingFor(store string) (waiting []Held) {
	copied := o.state.Copies[store]
	for _, h := range o.held {
		if !copied.Includes(h.Piece) {
			waiting = append(waiting, h)
		}
	}
	return waiting
}

// publish writes the status, and asks for an upload if pieces wait. A request that arrives during an upload is lost, so
// it is repeated.
func (o *Outbox) publish() Status {
	s := o.status()
	o.publishedAt = o.Now()
	content, err := statusFormat.Encode(s, nil)
	if err == nil {
		err = atomicfile.WriteFile(filepath.Join(o.Root, StatusPath), content, 0o644)
	}
	if s.waitsForUpload() && o.Now().Sub(o.askedAt) >= uploadInterval {
		o.askedAt = o.Now()
		err = errors.Join(err, os.WriteFile(filepath.Join(o.Root, UploadRequestPath), nil, 0o644))
	}
	if err != nil {
		o.logOnce(fmt.Errorf("cannot publish the status of the outbox: %w", err))
	}
	return s
}
