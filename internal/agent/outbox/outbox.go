package outbox

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	// tickInterval is short, because a busy server can fill the reserve of a small partition within seconds.
	tickInterval    = time.Second
	publishInterval = 10 * time.Second
	uploadInterval  = 30 * time.Second
	expireInterval  = time.Hour
)

// ErrOff means that nothing is sealed.
var ErrOff = errors.New("the node seals no audit entries, because its node.hcl has no snapshot block")

// Outbox seals the audit files, and keeps the pieces.
type Outbox struct {
	Retention logs.Retention
	Root      string // of the files in /run
	Log       *slog.Logger
	Now       func() time.Time

	syncedVersion time.Time // the audit file's time at its last sync; only Run uses it

	mu       sync.Mutex
	isLoaded bool
	state    state
	held     []Held // the oldest first

	unsealedBytes int64
	unsealedSince time.Time
	allSealedAt   time.Time // bounds the age of entries whose file has a date from before a jump of the clock
	sealFailure   error
	roomFailure   error
	missedFailure error
	attempts      map[string]StoreStatus // the last upload to each store
	logged        string
	allowed       uint64 // see share

	publishedAt, askedAt, expiredAt, deletedAt time.Time
}

func (o *Outbox) directory() string { return filepath.Dir(o.Retention.File) }

// share returns how much of its file system the audit log may take. It reads the table of mounts only once.
func (o *Outbox) share(size uint64) uint64 {
	if o.allowed == 0 {
		o.allowed = o.Retention.Share(size)
	}
	return o.allowed
}

// Run works until the context ends. It tries again whatever fails, and reports that in its status.
func (o *Outbox) Run(ctx context.Context) {
	_ = o.seal(ctx, everything) // Nothing says how long these entries have waited.
	for range wait.Every(tickInterval).Delayed().Attempts(ctx) {
		o.tick(ctx)
	}
}

func (o *Outbox) tick(ctx context.Context) {
	o.syncLog()
	selected := fullPieces
	if o.isOverdue() {
		selected = everything
	}
	_ = o.seal(ctx, selected) // The status has the error.
}

// syncLog bounds what a power cut takes, because the server never syncs its file.
func (o *Outbox) syncLog() {
	file, err := os.Open(o.Retention.File)
	if err != nil {
		return // The server has not created it yet.
	}
	defer file.Close()
	info, err := file.Stat()
	if err == nil && !info.ModTime().Equal(o.syncedVersion) && file.Sync() == nil {
		o.syncedVersion = info.ModTime()
	}
}

func (o *Outbox) isOverdue() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	delay := sealDelay
	if len(o.state.Settings.Stores) == 0 {
		delay = sealDelayWithoutStore
	}
	waited := o.Now().Sub(o.unsealedSince).Abs() // The clock may have been set back.
	return o.unsealedBytes > 0 && waited >= delay
}

// seal lets requests in after each piece, because the files from before a snapshot block can take minutes.
func (o *Outbox) seal(ctx context.Context, selected selection) error {
	var g goal
	err := o.step(ctx, func() (err error) {
		if err := o.followSettings(ctx); err != nil {
			return err
		}
		g, err = o.newGoal(selected)
		return err
	})
	for err == nil && len(g) > 0 {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		err = o.step(ctx, func() error { return o.advance(ctx, g) })
	}
	return err
}

// step runs one part of the sealing, and then looks after the partition and the status.
func (o *Outbox) step(ctx context.Context, part func() error) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sealFailure = o.load(ctx)
	if o.sealFailure == nil {
		o.sealFailure = part()
	}
	o.missedFailure = o.findMissed(ctx)
	o.roomFailure = o.maintain(ctx)
	o.logOnce(errors.Join(o.sealFailure, o.missedFailure, o.roomFailure))
	if o.Now().Sub(o.publishedAt) >= publishInterval {
		o.publish()
	}
	return o.sealFailure
}

func (o *Outbox) maintain(ctx context.Context) error {
	if err := o.load(ctx); err != nil {
		return err
	}
	if o.Now().Sub(o.expiredAt) >= expireInterval {
		o.expiredAt = o.Now()
		if err := o.expire(ctx); err != nil {
			return err
		}
	}
	return errors.Join(o.makeRoom(ctx), o.countUnsealed())
}

func (o *Outbox) countUnsealed() error {
	return o.withRawFiles(func(files []rawFile) error {
		o.unsealedBytes = 0
		for _, f := range files {
			if f.unsealed() > 0 {
				o.unsealedBytes += f.unsealed()
				o.unsealedSince = earlier(o.unsealedSince, f.Modified)
			}
		}
		if o.unsealedBytes == 0 {
			o.unsealedSince = time.Time{}
			o.allSealedAt = o.Now()
		} else if o.unsealedSince.Before(o.allSealedAt) {
			o.unsealedSince = o.allSealedAt
		}
		return nil
	})
}

// logOnce keeps a lasting failure from filling the journal.
func (o *Outbox) logOnce(err error) {
	if err == nil || err.Error() == o.logged {
		return
	}
	o.logged = err.Error()
	o.Log.Error("the outbox of the audit log does not work", "error", err)
}
