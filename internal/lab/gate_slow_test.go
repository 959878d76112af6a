//go:build boot && slow

package lab

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/lab/vm"
)

// requireClosedGate is the whole of a negative boot: the verdict, its reason, and no Vault.
func requireClosedGate(t *testing.T, node *Node, id string) {
	t.Helper()
	document := verdictOf(t, node)
	requireOnlyFailure(t, document, id)
	requireVaultDown(t, node)
}

// A swap partition is active. The node's command line switches off what would activate it by
// its type alone, and swap.target is masked, so it takes a unit that something else wants.
func TestBootWithSwap(t *testing.T) {
	t.Parallel()
	const unit = `dev-disk-by\x2dpartlabel-intruder.swap`
	disk := variant(t, "swap",
		overlay.File("/usr/lib/systemd/system/"+unit, "[Unit]\nBefore=hostcheck-gate.service\n[Swap]\nWhat=/dev/disk/by-partlabel/intruder\n"),
		overlay.Symlink("/usr/lib/systemd/system/sysinit.target.wants/"+unit, "../"+unit))
	node := start(t, vm.Config{Disk: newDisk(t, disk), UUID: vm.NewUUID(), Extra: []*vm.Disk{swapDisk(t)}})
	requireClosedGate(t, node, "memory-swap-off")
}

// The gate is masked: then nobody judges, and Vault must not start either.
func TestBootWithMaskedGate(t *testing.T) {
	t.Parallel()
	disk := variant(t, "masked", overlay.Symlink("/etc/systemd/system/hostcheck-gate.service", "/dev/null"))
	node := start(t, vm.Config{Disk: newDisk(t, disk), UUID: vm.NewUUID()})
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	for {
		status, body, err := node.Get(ctx, PortTelemetry, "/livez")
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
