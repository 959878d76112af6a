package rollout

import (
	"context"
	"errors"
	"sync"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// RecordPath is the key in which the cluster keeps the progress of an unfinished rollout, so that the next run finds it from any machine.
const RecordPath = "strongroom/data/rollout"

// progress is the value at [RecordPath]. It is empty after a rollout has finished.
type progress struct {
	Size     int       `json:"size,omitempty"`    // intended number of members
	Spares   int       `json:"spares,omitempty"`  // machines that were added, and for which no old one has been removed yet
	Old      []string  `json:"old,omitempty"`     // see [Target.Old]
	Removed  *removed  `json:"removed,omitempty"` // its peer is being removed, or the command for its machine has not succeeded yet
	Adoption *adoption `json:"adoption,omitempty"`
	// Runner is the rollout that is running. It writes the key again and again, and loses it after [quorum.DefaultExpiry].
	Runner string `json:"runner,omitempty"`
}

// removed is a former member.
type removed struct {
	ID   string `json:"id"`
	Host string `json:"host"`
	// Foreign means that it has no agent, and Responded that its server could be reached before the removal.
	Foreign   bool `json:"foreign,omitempty"`
	Responded bool `json:"responded,omitempty"`
	// Untouched means that no agent identified it before the removal either, and that no command has begun to start its
	// successor. Only then is silence at its address no sign of a change.
	Untouched bool `json:"untouched,omitempty"`
}

// record is the progress of this run. It is safe for concurrent use.
type record struct {
	mu     sync.Mutex
	key    quorum.Key[progress]
	now    progress
	stored bool // false: in memory only
}

func (r *record) get() progress {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.now
}

// update changes the progress and stores it. After an error the change stays in memory, and the next update stores it.
func (r *record) update(ctx context.Context, change func(*progress)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	runner := r.now.Runner
	change(&r.now)
	if !r.stored {
		return nil
	}
	isOwn := func(p progress) bool { return p.Runner == runner }
	err := r.key.Renew(ctx, isOwn, func(p *progress) { *p = r.now })
	if errors.Is(err, quorum.ErrTakenOver) {
		r.stored = false
	}
	return err
}

// renew writes the record until the context ends, or until another rollout has taken it.
func (r *record) renew(ctx context.Context) error {
	return quorum.KeepAlive(ctx, quorum.DefaultExpiry/4, func() error { return r.update(ctx, func(*progress) {}) })
}
