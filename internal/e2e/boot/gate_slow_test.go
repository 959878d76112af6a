//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/lab"
	"github.com/strongroom/strongroom/internal/lab/vm"
)

// The gate is masked: then nobody judges, and Vault must not start either.
func TestBootWithMaskedGate(t *testing.T) {
	t.Parallel()
	disk := variant(t, "masked", overlay.Symlink("/etc/systemd/system/hostcheck-gate.service", "/dev/null"))
	node := start(t, vm.Config{Disk: newDisk(t, disk), UUID: vm.NewUUID()})
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	for {
		status, body, err := node.Get(ctx, lab.PortTelemetry, "/livez")
		if err == nil {
			if status == http.StatusOK {
				t.Errorf("/livez: status 200 %q; it says that the gate is open", body)
			}
			break
		}
		select {
		case <-ctx.Done():
			t.Fatal(node.WithConsole(fmt.Errorf("the agent does not answer: %w", err)))
		case <-node.Done():
			t.Fatal(node.WithConsole(vm.ErrStopped))
		case <-time.After(pollInterval):
		}
	}
	requireVaultDown(t, node)
}
