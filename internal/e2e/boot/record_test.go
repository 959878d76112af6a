//go:build boot && record

package boot

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// recordUnit records the node once the agent has checked the running Vault.
const recordUnit = `[Unit]
After=vault.service hostcheck.service

[Service]
Type=oneshot
ExecStartPre=/usr/bin/sleep 20
ExecStart=/usr/bin/hostcheck capture --stage run --output /var/lib/hostcheck/capture.json
ExecStart=/usr/bin/sync
ExecStart=/usr/bin/sh -c 'echo "capture: done" >/dev/console'
`

// fixture is the recording of a real node for the tests and benchmarks of hostcheck.
const fixture = "../../../cmd/hostcheck/testdata/node-boot.json"

// TestRecordNode makes the fixture again (make fixtures): the node records itself by an additional unit, and the recording is read from its disk, since no login is
// possible. Its baseline is not signed: the memory for checking the recording is compared over time, and a signature adds 0.2 MiB.
func TestRecordNode(t *testing.T) {
	dir := baked(t, recipe{name: "record", unsigned: true, parameters: map[string]string{"allowed_units": "capture.service"}, drift: []overlay.Fragment{
		overlay.File("/usr/lib/systemd/system/capture.service", recordUnit),
		overlay.Symlink("/usr/lib/systemd/system/multi-user.target.wants/capture.service", "../capture.service"),
	}})
	disk := newDisk(t, filepath.Join(dir, "disk.raw"))
	node := start(t, qemu.Config{Disk: disk, UUID: "5712075e-0000-4000-8000-000000000001"})
	verdictOf(t, node)
	awaitConsole(t, node, "capture: done")
	powerOff(t, node)

	raw := filepath.Join(dir, "used.raw")
	output(t, "qemu-img", "convert", "-O", "raw", disk.Path, raw)
	recording := filepath.Join(t.TempDir(), "capture.json")
	output(t, "debugfs", "-R", "dump /lib/hostcheck/capture.json "+recording, fmt.Sprintf("%s?offset=%d", raw, partition(t, raw, "strongroom-var")))
	content, err := os.ReadFile(recording)
	if err != nil {
		t.Fatal(err)
	}
	if !json.Valid(content) {
		t.Fatalf("not a recording: %.200q", content)
	}
	if err := os.WriteFile(fixture, content, 0o644); err != nil {
		t.Fatal(err)
	}
}
