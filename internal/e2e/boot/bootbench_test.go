//go:build boot

package boot

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// BenchmarkBoot measures the boot of `imagebuild prove`. Like the images of users, and unlike those of the tests, this one checks the server's digest.
func BenchmarkBoot(b *testing.B) {
	program, err := serverBinary(vaultProduct(b), image.AMD64)
	if err != nil {
		b.Fatal(err)
	}
	measured, err := image.InspectBinaries([]image.Binary{{Source: program}})
	if err != nil {
		b.Fatal(err)
	}
	if err := bake(b.Context(), recipe{name: "boot", parameters: map[string]string{"server_sha256": measured[0].SHA256}}); err != nil {
		b.Fatal(err)
	}
	dir := filepath.Join(workDir, "boot")
	manifest, err := imagelab.ReadManifest(filepath.Join(dir, image.ManifestName))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		proof, err := imagelab.Prove(b.Context(), imagelab.Options{Disk: filepath.Join(dir, "disk.raw"), Log: testLog()})
		if err != nil {
			b.Fatal(err)
		}
		if err := imagelab.WriteSummary(b.Output(), manifest, nil, proof); err != nil {
			b.Fatal(err)
		}
		what := fmt.Sprintf("in a guest: boot to the verdict, processors: %d", qemu.Config{Alone: true}.Processors())
		benchtest.Report(b, benchtest.Row{What: what, Took: proof.Steps[0].Duration})
	}
}

// idleScript samples the kernel's idle time until the server runs, and then prints when the parts of the boot ended. Its pauses start no process.
const idleScript = `
sample() {
	read -r up idle </proc/uptime
	echo "bench: up ${up/./}0000 bench: idle ${idle/./}0000"
}
exec 3<> <(:)
until sample && [[ -L /run/systemd/units/invocation:vault.service ]]; do
	read -r -t 0.05 -u 3
done
until sample && systemctl --quiet is-active vault.service; do
	read -r -t 0.5 -u 3
done
for unit in sysinit.target network-online.target hostcheck-configure.service vault.service; do
	echo "bench: $unit $(systemctl show -P ActiveEnterTimestampMonotonic $unit)"
done
echo "bench: hostcheck-gate.service $(systemctl show -P InactiveEnterTimestampMonotonic hostcheck-gate.service)"
`

// BenchmarkBootWaits charts where a boot waits. An emulated processor is so slow that it hides every timer behind its work, so this guest's clock
// counts instructions.
func BenchmarkBootWaits(b *testing.B) {
	disk := scripted(b, "DefaultDependencies=no", idleScript, recipe{name: "idle"})
	for b.Loop() {
		node := start(b, qemu.Config{Disk: newDisk(b, disk), UUID: qemu.NewUUID(), InstructionClock: true})
		got := printed(b, node)
		up, idle := got("up"), got("idle")
		var lastUp, lastIdle time.Duration
		span := func(name string, end int) {
			sample, _ := slices.BinarySearch(up, end)
			took := max(0, microseconds(end)-lastUp)
			waited := min(took, max(0, microseconds(idle[min(sample, len(idle)-1)])-lastIdle))
			bar := func(mark string, d time.Duration) string { return strings.Repeat(mark, int(3*d.Seconds()+0.5)) }
			fmt.Fprintf(b.Output(), "%-28s %4.1f s, idle %3.1f s  %s\n", name, took.Seconds(), waited.Seconds(), bar(" ", lastUp)+bar("#", took-waited)+bar(".", waited))
			lastUp, lastIdle = lastUp+took, lastIdle+waited
		}
		span("kernel, initrd, first units", up[0])
		for _, unit := range []string{"sysinit.target", "network-online.target", "hostcheck-configure.service", "hostcheck-gate.service", "vault.service"} {
			span(unit, got(unit)[0])
		}
		benchtest.Report(b, benchtest.Row{What: "kernel to running server, at one instruction per nanosecond", Took: lastUp, Peer: "without idle time", PeerTook: lastUp - lastIdle})
		node.Close()
	}
}
