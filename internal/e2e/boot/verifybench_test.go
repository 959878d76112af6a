//go:build boot

package boot

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// verifyScript runs the programs in turn, and prints the microseconds of each run that has passed. The agent would take its share of the one processor.
const verifyScript = `
run() {
	local name=$1 from=${EPOCHREALTIME/./}
	shift
	if "$@" >/tmp/bench 2>&1; then echo "bench: $name $((${EPOCHREALTIME/./} - from))"; else grep -v '^  pass' /tmp/bench; fi
}
systemctl stop hostcheck.service
for round in {1..11}; do
	run all hostcheck verify --stage boot
	run same hostcheck verify --stage boot --baseline /usr/lib/bench/baseline.json
	run goss goss --gossfile /usr/lib/bench/goss.yaml validate
done
echo "bench: goss-facts $(sed -n 's/^Count: \([0-9]*\).*/\1/p' /tmp/bench)"
echo "bench: facts $(hostcheck verify --stage boot --format json | grep -A1 '"layer":' | grep -cE '"outcome": "(pass|fail)"')"
`

// BenchmarkVerifyInGuest compares hostcheck with goss in one boot of a node: on the resources of the baseline that goss supports, and on all.
func BenchmarkVerifyInGuest(b *testing.B) {
	goss, err := exec.Command("../../../tools/build", "--path", "goss").Output()
	if err != nil {
		b.Fatal(err)
	}
	gossfile, same, resources := commonResources(b)
	disk := scripted(b, "After=vault.service hostcheck.service", verifyScript, recipe{
		name: "verify", programs: []image.Binary{{Source: strings.TrimSpace(string(goss)), Path: "/usr/bin/goss"}},
		drift: []overlay.Fragment{overlay.File("/usr/lib/bench/goss.yaml", gossfile), overlay.File("/usr/lib/bench/baseline.json", same)},
	})
	for b.Loop() {
		node := start(b, qemu.Config{Disk: newDisk(b, disk), UUID: qemu.NewUUID()})
		got := printed(b, node)
		median := func(name string) time.Duration { return microseconds(benchtest.Median(got(name))) }
		ours, theirs := got("facts")[0], got("goss-facts")[0]
		for _, row := range []benchtest.Row{
			{What: fmt.Sprintf("in a guest: `verify --stage boot`, %d facts", ours), Took: median("all"),
				Peer: fmt.Sprintf("goss, %d facts", theirs), PeerTook: median("goss")},
			{What: "in a guest: the same, per fact", Took: median("all") / time.Duration(ours),
				Peer: "goss", PeerTook: median("goss") / time.Duration(theirs)},
			{What: fmt.Sprintf("in a guest: `verify` of the %d resources that goss supports", resources), Took: median("same"),
				Peer: "goss", PeerTook: median("goss")},
		} {
			benchtest.Report(b, row)
		}
		node.Close()
	}
}

// scripted bakes an image that runs a script for bash at boot, with its output on the console. order has lines for the section [Unit].
func scripted(b testing.TB, order, script string, r recipe) (disk string) {
	if r.parameters == nil {
		r.parameters = map[string]string{}
	}
	r.parameters["allowed_units"] = "bench.service"
	r.drift = append(r.drift,
		overlay.File("/usr/lib/bench/run", "main() {"+script+"}\noutput=$(main 2>&1)\nprintf '%s\\nbench: done\\n' \"$output\" >/dev/console\n"),
		overlay.File("/usr/lib/systemd/system/bench.service", "[Unit]\n"+order+"\n[Service]\nExecStart=/usr/bin/bash /usr/lib/bench/run\n"),
		overlay.Symlink("/usr/lib/systemd/system/multi-user.target.wants/bench.service", "../bench.service"))
	if err := bake(b.Context(), r); err != nil {
		b.Fatal(err)
	}
	return filepath.Join(workDir, r.name, "disk.raw")
}

// printed waits for the end of the script, and returns a function that finds the numbers of its lines "bench: NAME NUMBER".
func printed(b *testing.B, node *imagelab.Node) func(name string) []int {
	awaitShown(b, node, bootTimeout, "bench: done")
	console, err := os.ReadFile(node.ConsoleLog())
	if err != nil {
		b.Fatal(err)
	}
	return func(name string) (numbers []int) {
		for _, m := range regexp.MustCompile(`bench: `+regexp.QuoteMeta(name)+` (\d+)`).FindAllSubmatch(console, -1) {
			n, _ := strconv.Atoi(string(m[1]))
			numbers = append(numbers, n)
		}
		if len(numbers) == 0 {
			b.Fatalf("the script has not printed %s", name)
		}
		return numbers
	}
}

func microseconds(n int) time.Duration { return time.Duration(n) * time.Microsecond }

// commonResources returns the sysctls, files and mounts of the catalogue, as a gossfile and as a baseline.
func commonResources(b *testing.B) (gossfile, baseline string, count int) {
	catalogue, err := hardening.Load()
	if err != nil {
		b.Fatal(err)
	}
	compiled, err := catalogue.Compile(control.Profile{Server: "vault", Platform: "vm", Layout: "sealed", Distribution: "debian/trixie"})
	if err != nil {
		b.Fatal(err)
	}
	var params, files, mounts strings.Builder
	unsupported := func(res control.Resource) bool {
		switch r := res.(type) {
		case *resource.Sysctl:
			fmt.Fprintf(&params, "  %s: {value: %q}\n", r.Name, r.Value)
		case *resource.File:
			if r.Target != "" {
				return true
			}
			fmt.Fprintf(&files, "  %s: {exists: true, mode: %q}\n", r.Path, r.Mode)
		case *resource.Mount:
			fmt.Fprintf(&mounts, "  %s: {exists: true, opts: [%s]}\n", r.Point, strings.Join(r.Options, ", "))
		default:
			return true
		}
		count++
		return false
	}
	for i, c := range compiled.Controls {
		compiled.Controls[i].Resources = slices.DeleteFunc(c.Resources, unsupported)
	}
	compiled.Controls = slices.DeleteFunc(compiled.Controls, func(c control.Control) bool { return len(c.Resources) == 0 })
	text, err := compiled.JSON()
	if err != nil {
		b.Fatal(err)
	}
	return "kernel-param:\n" + params.String() + "file:\n" + files.String() + "mount:\n" + mounts.String(), string(text), count
}
