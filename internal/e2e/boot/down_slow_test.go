//go:build boot && slow

package boot

import (
	"context"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// patienceAfter is the time in which a server that must stay down would have come up.
const patienceAfter = 15 * time.Second

// requireServerDown watches for a while, because the agent checks a closed gate again and again.
func requireServerDown(t *testing.T, node *imagelab.Node) {
	t.Helper()
	time.Sleep(patienceAfter)
	var ports qemu.Ports
	await(t, node, "a scan of the node", bootTimeout, func(ctx context.Context) (err error) { // It fails until the network is up.
		ports, err = node.Scan(ctx, []int{imagelab.PortAPI, imagelab.PortRaft})
		return err
	})
	if len(ports.Open) > 0 {
		t.Errorf("the server listens on %v", ports.Open)
	}
}
