package nodestatus

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	leaderInterval = 5 * time.Second
	// Each reading of the keys starts a unit. A rekey is torn when the active node loses its leadership, so the keys are
	// read after each election and each restore, and otherwise rarely.
	keysInterval     = 5 * time.Minute
	tornKeysInterval = 30 * time.Second
	keysTimeout      = time.Minute
	// keysPatience is how long a status waits for a new reading.
	keysPatience = 3 * time.Second
)

// KeyWatch notices a torn rekey, and knows which shares the data requires.
type KeyWatch struct {
	root     string
	database string // the server's file, below root
	leader   func(context.Context) (vault.Leader, error)
	read     func(context.Context) (raftdata.Keys, error)
	log      *slog.Logger

	turn   chan struct{} // is full during a look, and guards the next two fields
	under  vault.Leader  // at the last reading
	readAt time.Time

	mu           sync.Mutex
	tear         raftdata.Tear
	err          error
	required     raftdata.Keys
	requiredAsOf time.Time   // the [KeyWatch.lastCeremonyStep] before the reading
	requiredBy   os.FileInfo // the [KeyWatch.databaseNow] before the reading
}

// NewKeyWatch returns a watch of the local server at an address. read examines its database.
func NewKeyWatch(root, address, database string, read func(context.Context) (raftdata.Keys, error), log *slog.Logger) *KeyWatch {
	var server *vault.Client
	leader := func(ctx context.Context) (l vault.Leader, err error) {
		if server == nil {
			server, err = LocalServer(root, address)
		}
		if err != nil {
			return l, err
		}
		l, err = server.Leader(ctx)
		if vault.StatusCode(err) != 0 { // It is sealed.
			return vault.Leader{}, nil
		}
		if err != nil { // It may have another certificate by now.
			server = nil
		}
		return l, err
	}
	return &KeyWatch{root: root, database: database, leader: leader, read: read, log: log, turn: make(chan struct{}, 1)}
}

// Run watches until the context ends.
func (w *KeyWatch) Run(ctx context.Context) {
	for range wait.Every(leaderInterval).Attempts(ctx) {
		w.turn <- struct{}{}
		w.look(ctx, tornKeysInterval)
		<-w.turn
	}
}

// Last returns the last tear that was read, and the error of the last attempt.
func (w *KeyWatch) Last() (raftdata.Tear, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.tear, w.err
}

// Required returns the keys of the last reading. It returns zero if that has failed, or if a rekey or a restore may have
// followed it.
func (w *KeyWatch) Required() raftdata.Keys {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err != nil || !w.requiredAsOf.Equal(w.lastCeremonyStep()) || w.isReplacedBy(w.databaseNow()) {
		return raftdata.Keys{}
	}
	return w.required
}

// lastCeremonyStep returns a time that changes when a rekey on this node goes on or ends.
func (w *KeyWatch) lastCeremonyStep() time.Time {
	info, err := os.Stat(filepath.Join(w.root, keyshares.RunDirectory))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// databaseNow returns nil if the server has no database.
func (w *KeyWatch) databaseNow() os.FileInfo {
	info, err := os.Stat(filepath.Join(w.root, w.database))
	if err != nil {
		return nil
	}
	return info
}

// isReplacedBy reports whether the last reading was of another file. A server installs a snapshot as a new file, and its
// API shows nothing of that.
func (w *KeyWatch) isReplacedBy(database os.FileInfo) bool {
	return database != nil && !os.SameFile(database, w.requiredBy)
}

// current is like Last, but does not lag behind an election or a repair.
func (w *KeyWatch) current(ctx context.Context) (raftdata.Tear, error) {
	late := time.After(keysPatience)
	select {
	case w.turn <- struct{}{}:
	case <-late:
		return w.Last()
	}
	done := make(chan struct{})
	go func() {
		w.look(ctx, 0)
		<-w.turn
		close(done)
	}()
	select {
	case <-done:
	case <-late:
	}
	return w.Last()
}

// look reads the keys if that is due. retry is for how long a tear or an error counts as recent.
func (w *KeyWatch) look(ctx context.Context, retry time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, keysTimeout)
	defer cancel()
	leader, err := w.leader(ctx)
	if err != nil { // Without a server, the data does not change, and may be locked.
		return
	}
	before, failure := w.Last()
	interval := keysInterval
	if before.Exists() || failure != nil {
		interval = retry
	}
	step := w.lastCeremonyStep()
	mayHaveRekeyed := leader.IsSelf && !step.Equal(w.requiredAsOf)
	database := w.databaseNow()
	mayHaveChanged := leader != w.under || mayHaveRekeyed || w.isReplacedBy(database)
	if !mayHaveChanged && time.Since(w.readAt) < interval {
		return
	}
	w.under = leader
	w.readAt = time.Now()
	keys, err := w.read(ctx)
	tear := keys.Tear
	if err != nil {
		tear = before
	}
	switch {
	case err != nil && failure == nil:
		w.log.Warn("cannot check for a torn rekey", "error", err)
	case tear.Exists() && tear != before:
		w.log.Error(tear.Problem(), "remedy", tear.Remedy())
	case tear != before:
		w.log.Info("the keys are whole again")
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.tear = tear
	w.err = err
	w.required = keys
	w.requiredAsOf = step
	w.requiredBy = database
}
