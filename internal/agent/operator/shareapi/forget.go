package shareapi

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// noticeTime is how long the published state may lag behind.
const noticeTime = 10 * time.Second

// forgetShares needs neither the TPM nor the server, and also works in an image without self_unseal.
func (n *Node) forgetShares(ctx context.Context, call *worker.Call, _ struct{}) (struct{}, error) {
	if _, err := n.Data(ctx, raftdata.Request{Step: raftdata.Forget}); err != nil {
		return struct{}{}, hints.With(err, "if the node's data is locked, unlock it first, or erase its disk")
	}
	call.Log.Info("destroyed the remembered shares")
	for range wait.Every(pace).For(noticeTime).Attempts(ctx) {
		state := unsealstate.Of(n.Root)
		showsShares := state != nil && (state.Enrolled() || len(state.Given) > 0)
		if !showsShares {
			break
		}
	}
	return struct{}{}, nil
}
