//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/loadtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/vmlimit"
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
	recipes := []recipe{gatelessRecipe("cost")}
	for i, v := range variants {
		r := gatelessRecipe(fmt.Sprint("cost-", i))
		v.change(&r)
		recipes = append(recipes, r)
	}
	var guests []*countingGuest
	for batch := range slices.Chunk(recipes, vmlimit.Count()) {
		guests = append(guests, measureGuests(b, batch)...)
	}
	whole := guests[0].costs
	for i, v := range variants {
		for n, less := range guests[i+1].costs {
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

// countingGuest is a node whose clock counts instructions.
type countingGuest struct {
	node  *imagelab.Node
	root  *servertest.Client
	work  loadtest.Workload
	costs []requestCost
}

// measureGuests runs the guests at the same time, because the host's speed does not change what they count.
func measureGuests(b *testing.B, recipes []recipe) (guests []*countingGuest) {
	for _, r := range recipes {
		g := startCountingGuest(b, r)
		defer g.node.Close()
		guests = append(guests, g)
	}
	for _, g := range guests {
		g.prepare(b)
	}
	measuring, ctx := errgroup.WithContext(b.Context())
	for _, g := range guests {
		measuring.Go(func() error { return g.measure(ctx) })
	}
	must.NoError(b, measuring.Wait())
	return guests
}

func startCountingGuest(b *testing.B, r recipe) *countingGuest {
	disk := scripted(b, "After=vault.service hostcheck.service", busyScript, r)
	m := newSeededMachine(b, filepath.Dir(disk), func(m *seededMachine) {
		if r.parameters["data_encryption"] == "" {
			m.blocks = []string{imagelab.OperatorBlock()}
		}
	})
	m.config.InstructionClock = true
	return &countingGuest{node: m.boot(b, m.config)}
}

func (g *countingGuest) prepare(b *testing.B) {
	awaitShown(b, g.node, bootTimeout, "bench: busy")
	api := vaultOf(b, g.node)
	g.root = &servertest.Client{URL: api.Address(), HTTP: api.CloneConfig().HttpClient}
	g.root.Activate(b)
	for _, d := range render.AuditDevices(vaultProduct(b), nil) {
		g.root.Write(b, "sys/audit/"+d.Path(), map[string]any{"type": d.Type, "options": d.Options}, nil)
	}
	g.work = loadtest.Prepare(b, g.root, time.Hour)
}

func (g *countingGuest) measure(ctx context.Context) error {
	const warmUp, counted = 50, 1000
	for _, request := range g.work.Each() {
		before, err := g.busyAfter(ctx, request, warmUp)
		if err != nil {
			return err
		}
		after, err := g.busyAfter(ctx, request, counted)
		if err != nil {
			return err
		}
		g.costs = append(g.costs, requestCost{request.Name, (after - before) / counted})
	}
	return nil
}

// busyAfter repeats a request, and returns for how long the processor has worked since the boot.
func (g *countingGuest) busyAfter(ctx context.Context, request loadtest.Request, times int) (time.Duration, error) {
	clients, sending := errgroup.WithContext(ctx)
	clients.SetLimit(2)
	for i := 0; i < times && sending.Err() == nil; i++ {
		clients.Go(func() error { return request.Send(*g.root) })
	}
	if err := clients.Wait(); err != nil {
		return 0, err
	}
	return g.busyTime(ctx)
}

var busyLine = regexp.MustCompile(`bench: busy (\d+) ms`)

// busyTime waits for the next line of [busyScript].
func (g *countingGuest) busyTime(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	lines := func() [][][]byte { return busyLine.FindAllSubmatch(must.Get(os.ReadFile(g.node.ConsoleLog())), -1) }
	next := len(lines())
	for range wait.Every(pollInterval).Attempts(ctx) {
		if now := lines(); len(now) > next {
			return time.ParseDuration(string(now[next][1]) + "ms")
		}
	}
	return 0, fmt.Errorf("the guest does not print its time: %w", ctx.Err())
}
