//go:build bake

package builder_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// BenchmarkMistake measures the edit loop: from `packer build` until it names the control that a provisioner has broken.
func BenchmarkMistake(b *testing.B) {
	w := plugintest.New(b)
	dir := w.Template(b, fmt.Sprintf("data_partition_size = \"4GiB\"\nvault { binary = %q }", os.Getenv(servertest.Vault)),
		`provisioner "shell" { inline = ["echo '/dev/vdb none swap sw 0 0' >>/etc/fstab"] }`)
	build := func() {
		if out, err := w.Command(b, dir, "build", ".").CombinedOutput(); err == nil || !strings.Contains(string(out), "memory-swap-off") {
			b.Fatalf("the bake does not name the mistake: %v\n%s", err, out)
		}
	}
	build() // fills the cache
	var times []time.Duration
	for b.Loop() {
		times = append(times, benchtest.Time(build))
	}
	benchtest.Report(b, benchtest.Row{What: "`packer build` names a provisioner's mistake", Took: benchtest.Median(times), Peer: "the goal", PeerTook: 10 * time.Second, Goal: 1})
}
