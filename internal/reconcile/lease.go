package reconcile

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	leasePath = "strongroom/data/up"
	// leaseTime is how long a lock that is not renewed keeps others out. It outlasts an election.
	leaseTime = 40 * time.Second
	renewTime = 4 * time.Second
)

// entry is what the cluster knows about the runs of up.
type entry struct {
	// Runner identifies the run that holds the lock, and Owner names its person.
	Runner string `json:"runner,omitempty"`
	Owner  string `json:"holder,omitempty"`
	// Nodes are those of that run's lease.
	Nodes []string `json:"nodes,omitempty"`

	Revision int `json:"revision,omitempty"`
	// Digests identify the directory of that revision, before and after its bake has written the lock file. One more
	// element identifies its keys.
	Digests []string  `json:"digests,omitempty"`
	Author  string    `json:"author,omitempty"`
	Time    time.Time `json:"time,omitzero"`

	// History is a document of package revision. It is one string, because the audit log hashes each string at each renewal.
	History string `json:"history,omitempty"`
	// HistoryOf is the Revision with which History was written.
	HistoryOf int `json:"history_of,omitempty"`
}

// lease keeps the entry in the cluster. It is safe for concurrent use.
type lease struct {
	runner string
	logout func()
	// nodes are the ids of the nodes that served when the lease was opened.
	nodes []string
	// restored means that this run has restored the cluster onto those nodes.
	restored bool
	// release is nil unless this run holds the lock.
	release func()

	turn chan struct{} // is full while a caller uses the key, which may include waiting for a server
	key  quorum.Key[entry]
}

func newLease(ctx context.Context, api quorum.API, logout func()) (*lease, error) {
	l := &lease{runner: rand.Text(), logout: logout, turn: make(chan struct{}, 1),
		key: quorum.Key[entry]{API: api, Name: "the lock", Path: leasePath, Pace: 100 * time.Millisecond}}
	err := l.key.Read(ctx)
	if quorum.NoAccess(err) {
		err = hints.With(err, "install the current policies with imagebuild roles install")
	}
	return l, err
}

func (l *lease) get() entry {
	l.turn <- struct{}{}
	defer func() { <-l.turn }()
	return l.key.Value
}

// lock takes the lock, and renews it until close. It fails if another run has held the lock since the lease was read,
// because a replacement, for example, outdates a plan without a new revision.
func (l *lease) lock(ctx context.Context, person string, say func(string), lost func(error)) error {
	if l.release != nil {
		return nil
	}
	planned := l.key.Value.Revision
	firstRead := l.key.Since()
	if err := l.awaitFree(ctx, say); err != nil {
		return err
	}
	mine := l.key.Value
	mine.Runner = l.runner
	mine.Owner = person
	mine.Nodes = l.nodes
	err := quorum.ErrChanged
	isUntouched := mine.Revision == planned && l.key.Since().Equal(firstRead)
	if isUntouched {
		err = l.key.Write(ctx, mine)
	}
	if errors.Is(err, quorum.ErrChanged) {
		return hints.With(errors.New("another imagebuild up has run since the plan was made"), "run the command again")
	}
	if err != nil {
		return err
	}

	// An interrupted run keeps the lock while its steps clean up.
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var renewal sync.WaitGroup
	renewal.Go(func() { l.renew(ctx, lost) })
	l.release = func() {
		cancel()
		renewal.Wait()
	}
	return nil
}

// awaitFree tells a run that is alive from one that was killed, without comparing clocks.
func (l *lease) awaitFree(ctx context.Context, say func(string)) error {
	var first time.Time
	for attempt := range wait.Every(time.Second).Attempts(ctx) {
		if err := l.key.Read(ctx); err != nil {
			return err
		}
		switch {
		case l.key.Value.Runner == "", l.isFromArchive(), l.key.HasExpired(leaseTime):
			return nil
		case attempt.Number == 1:
			first = l.key.Since()
			say(fmt.Sprintf("%s has the cluster's lock. Waiting up to %s for a sign of life.", l.key.Value.Owner, leaseTime))
		case l.key.Since().After(first):
			return hints.With(fmt.Errorf("another imagebuild up is running, which %s has started", l.key.Value.Owner),
				"wait until it has ended, and pull what it has changed in the directory")
		}
	}
	return ctx.Err()
}

// isFromArchive reports whether the lock has come back with a backup. A run that began after the restore has seen its node.
func (l *lease) isFromArchive() bool {
	return l.restored && !slices.ContainsFunc(l.nodes, func(id string) bool { return slices.Contains(l.key.Value.Nodes, id) })
}

// renew keeps the lock until the context ends.
func (l *lease) renew(ctx context.Context, lost func(error)) {
	err := quorum.KeepAlive(ctx, renewTime, func() error {
		// The client learns the members from this. A rollout in a cloud destroys every machine that it knew at the login.
		_, _ = vault.Reader(l.key.API.Read).RaftConfiguration(ctx)
		return l.update(ctx, func(*entry) {})
	})
	if err != nil {
		lost(err)
	}
}

// update changes the entry, as long as this run holds the lock.
func (l *lease) update(ctx context.Context, change func(*entry)) error {
	l.turn <- struct{}{}
	defer func() { <-l.turn }()
	// The node in use may be rebooting. Only a read is repeated at another member.
	if err := l.key.Read(ctx); err != nil {
		return err
	}
	return l.key.Renew(ctx, func(e entry) bool { return e.Runner == l.runner }, change)
}

func (l *lease) close() {
	defer l.logout()
	if l.release == nil {
		return
	}
	l.release()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	_ = l.update(ctx, func(e *entry) { e.Runner = "" }) // Otherwise the lock expires.
}
