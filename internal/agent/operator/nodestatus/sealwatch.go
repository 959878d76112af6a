package nodestatus

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/sealhold"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	sealInterval = time.Second
	// sealTimeout includes the wait for another look.
	sealTimeout = 2 * time.Second
	// unsealedPath outlasts a restart of the agent.
	unsealedPath = "/run/hostcheck/unsealed"
)

// IsHeldDown reports whether the server of the node at root must not start, because it was sealed on purpose.
func IsHeldDown(root, nodeID string) bool {
	id, _ := agent.ReadIdentity(filepath.Join(root, node.IdentityPath)) // An unknown seal may be one that unseals itself.
	return sealhold.Of(root, nodeID).ForbidsStart(id.Seal)
}

// isHeld reports whether a seal on purpose explains the state of the server.
func isHeld(root string, s operator.NodeStatus) bool {
	switch s.Server.State {
	case operator.ServerSealed:
		return sealhold.Of(root, s.NodeID).Exists()
	case operator.ServerDown:
		return IsHeldDown(root, s.NodeID)
	}
	return false
}

// SealWatch records that the server was sealed on purpose.
type SealWatch struct {
	root string
	log  *slog.Logger

	turn    chan struct{} // is full during a look, and guards the next fields
	watch   sealhold.Watch
	failure error // of the last look
}

// NewSealWatch returns a watch of the local server at an address. database is the server's file, below root.
func NewSealWatch(root, address, database string, log *slog.Logger) *SealWatch {
	return &SealWatch{root: root, log: log, turn: make(chan struct{}, 1), watch: sealhold.Watch{
		Connect:  func() (*vault.Client, error) { return LocalServer(root, address) },
		Unsealed: filepath.Join(root, unsealedPath),
		Run:      func() string { return serverRun(root, database) },
	}}
}

// serverRun changes with each start of the server, which one run of the gate precedes. It also changes with each restore,
// which replaces the database, and seals the server if the data has other keys.
func serverRun(root, database string) string {
	var gate time.Time
	if report, err := os.Stat(filepath.Join(root, telemetry.ReportPath)); err == nil {
		gate = report.ModTime()
	}
	var data unix.Stat_t
	_ = unix.Stat(filepath.Join(root, database), &data) // A server without data is not unsealed.
	return fmt.Sprintf("gate %d, database %d\n", gate.UnixNano(), data.Ino)
}

// Run watches until the context ends.
func (w *SealWatch) Run(ctx context.Context) {
	for range wait.Every(sealInterval).Attempts(ctx) {
		w.Look(ctx)
	}
	w.Look(context.WithoutCancel(ctx)) // A reboot may follow the seal at once.
}

// Look brings the record up to date, so that a status does not lag behind a seal.
func (w *SealWatch) Look(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sealTimeout)
	defer cancel()
	select {
	case w.turn <- struct{}{}:
		defer func() { <-w.turn }()
	case <-ctx.Done():
		return
	}
	own, err := worker.NodeAt(w.root)
	if err == nil {
		err = w.watch.Look(ctx, sealhold.Of(w.root, own.NodeID))
	}
	if err != nil && w.failure == nil {
		w.log.Error("cannot record whether the server was sealed on purpose", "error", err)
	}
	w.failure = err
}
