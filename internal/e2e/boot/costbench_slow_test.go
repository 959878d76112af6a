//go:build boot && slow

package boot

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/lab"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/loadtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// busyScript prints for how many milliseconds the processor has worked. It stops what would run in some periods only.
const busyScript = `
systemctl stop hostcheck.service '*.timer' strongroom-rotate.path
exec 3<> <(:)
while read -r up idle </proc/uptime; do
	echo "bench: busy $((10 * (10#${up/./} - 10#${idle/./}))) ms" >/dev/console
	read -r -t 0.5 -u 3
done
`

// BenchmarkGuestCosts measures the parts of the hardening that a container lacks. The guest's clock counts instructions,
// so it shows neither cache misses nor the time of a disk.
func BenchmarkGuestCosts(b *testing.B) {
	memoryArguments := regexp.MustCompile(`(?m)^(init_on_alloc|init_on_free|page_alloc\.shuffle|slab_nomerge|randomize_kstack_offset)\b.*$`)
	variants := []struct {
		without string
		change  func(*recipe)
	}{
		{"the kernel's arguments for memory", func(r *recipe) { r.forge = replaceArguments(b, memoryArguments, "") }},
		{"AppArmor", func(r *recipe) { r.forge = replaceArguments(b, regexp.MustCompile(`^apparmor=1`), "apparmor=0") }},
		{"dm-crypt", func(r *recipe) { delete(r.parameters, "data_encryption") }},
	}
	whole := costsOf(b, gatelessRecipe("cost"))
	for i, v := range variants {
		r := gatelessRecipe(fmt.Sprint("cost-", i))
		v.change(&r)
		for n, less := range costsOf(b, r) {
			benchtest.Report(b, benchtest.Row{What: "a " + less.request + " in a guest, at one instruction per nanosecond",
				Took: whole[n].took, Peer: "without " + v.without, PeerTook: less.took})
		}
	}
}

// gatelessRecipe describes an encrypted node whose server starts whatever it lacks.
func gatelessRecipe(name string) recipe {
	return recipe{
		name:       name,
		parameters: map[string]string{"secure_boot": "on", "data_encryption": "tpm", "seed_keys": seedKeys},
		drift: []overlay.Fragment{overlay.File("/usr/lib/systemd/system/hostcheck-gate.service.d/99-bench.conf",
			"[Service]\nExecStart=\nExecStart=/usr/bin/hostcheck version\n")},
	}
}

func replaceArguments(b *testing.B, old *regexp.Regexp, replacement string) func(overlay.Fragment) overlay.Fragment {
	var found bool
	b.Cleanup(func() {
		if !found {
			b.Errorf("the image has no argument that matches %s", old)
		}
	})
	return func(f overlay.Fragment) overlay.Fragment {
		if strings.HasPrefix(f.Path, resource.CommandLineDir) && old.Match(f.Content) {
			found = true
			f.Content = old.ReplaceAll(f.Content, []byte(replacement))
		}
		return f
	}
}

type requestCost struct {
	request string
	took    time.Duration
}

func costsOf(b *testing.B, r recipe) (costs []requestCost) {
	m := newSeededMachine(b, filepath.Dir(scripted(b, "After=vault.service hostcheck.service", busyScript, r)), func(m *seededMachine) {
		if r.parameters["data_encryption"] == "" {
			m.blocks = []string{lab.OperatorBlock()}
		}
	})
	m.config.InstructionClock = true
	n := m.boot(b, m.config)
	defer n.Close()
	awaitShown(b, n, bootTimeout, "bench: busy")

	api := vaultOf(b, n)
	root := &servertest.Client{URL: api.Address(), HTTP: api.CloneConfig().HttpClient}
	root.Activate(b)
	for _, d := range render.AuditDevices(vaultProduct(b), nil) {
		root.Write(b, "sys/audit/"+d.Path(), map[string]any{"type": d.Type, "options": d.Options}, nil)
	}
	const warmUp, counted = 50, 1000
	for _, request := range loadtest.Prepare(b, root, time.Hour).Each() {
		repeatRequest(b, root, request, warmUp)
		before := busyTime(b, n)
		repeatRequest(b, root, request, counted)
		costs = append(costs, requestCost{request.Name, (busyTime(b, n) - before) / counted})
	}
	return costs
}

func repeatRequest(b *testing.B, server *servertest.Client, request loadtest.Request, times int) {
	var clients errgroup.Group
	clients.SetLimit(2)
	for range times {
		clients.Go(func() error { return request.Send(*server) })
	}
	must.NoError(b, clients.Wait())
}

var busyLine = regexp.MustCompile(`bench: busy (\d+) ms`)

// busyTime waits for the next line of [busyScript].
func busyTime(b *testing.B, n *lab.Node) time.Duration {
	lines := func() [][][]byte { return busyLine.FindAllSubmatch(must.Get(os.ReadFile(n.ConsoleLog())), -1) }
	next := len(lines())
	eventually.True(b, "the guest prints its time", time.Minute, func() bool { return len(lines()) > next })
	return time.Duration(must.Get(strconv.Atoi(string(lines()[next][1])))) * time.Millisecond
}
