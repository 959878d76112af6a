//go:build boot && slow

package boot

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// drifts are changes of a running node, each with the control that then fails, and the sources of which at least one notifies the agent.
var drifts = []struct{ control, sources, command string }{
	{"links-protected", "files", "echo 0 >/proc/sys/fs/protected_fifos"},
	{"mounts-writable-known", "mounts", "mount -t tmpfs drift /mnt"},
	{"network-default-deny", "nftables", "nft add table ip intruder"},
	{"vault-swap-denied", "files systemd", "systemctl set-property --runtime vault.service MemorySwapMax=infinity"},
}

// makeDrift makes one change after the other. It saves the agent's journal entry for each before it makes the next.
var makeDrift = script{"make-drift", func() string {
	var commands string
	for _, d := range drifts {
		commands += fmt.Sprintf(`sleep 10
%[1]s
until journalctl --output=json MESSAGE_ID=%[2]s STRONGROOM_CONTROL=%[3]s STRONGROOM_OUTCOME=fail | grep . >%[3]s; do sleep 5; done
`, d.command, telemetry.MessageControl, d.control)
	}
	return commands
}()}

func awaitCountedDrift(t *testing.T, node *imagelab.Node) {
	t.Helper()
	for _, d := range drifts {
		awaitMetrics(t, node, fmt.Sprintf("hostcheck_drift_total{check=%q} 1\n", d.control))
	}
}

// requireNotifiedDrift reads the results of [makeDrift].
func requireNotifiedDrift(t *testing.T, read func(name string) []byte) {
	for _, d := range drifts {
		var entry struct {
			Was       string `json:"STRONGROOM_WAS"`
			Announced string `json:"STRONGROOM_ANNOUNCED"`
		}
		must.NoError(t, json.Unmarshal(read(d.control), &entry))
		wasNotified := slices.ContainsFunc(strings.Fields(d.sources), func(source string) bool { return strings.Contains(entry.Announced, source) })
		if entry.Was != "pass" || !wasNotified {
			t.Errorf("%s, changed by %q: the journal has %+v", d.control, d.command, entry)
		}
	}
}
