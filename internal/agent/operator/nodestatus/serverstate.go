package nodestatus

import (
	"context"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
)

// stateTimeout leaves a scrape the time to deliver its other metrics while the server hangs.
const stateTimeout = 3 * time.Second

// ServerState determines the state as the node's status does. None of its requests reaches the audit log.
func ServerState(ctx context.Context, root, serverAddr string) telemetry.ServerState {
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	var status operator.NodeStatus
	_ = Reader{Root: root, ServerAddr: serverAddr}.server(ctx, &status) // The state says that it has failed.

	// The status reports the errors of both.
	id, _ := agent.ReadIdentity(filepath.Join(root, node.IdentityPath))
	_, hasJoined, _ := cluster.FormerMember(filepath.Join(root, cluster.DefaultStateDir), id.NodeID)
	return telemetry.ServerState{State: status.Server.State, HasJoined: hasJoined}
}
