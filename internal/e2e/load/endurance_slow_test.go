//go:build slow

package load

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/testkit/loadtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func TestFullLoadLosesNoAuditEntryAndFillsNoPartition(t *testing.T) {
	if r := newRoom(t); r != nil {
		c := r.startHardened(setup{fit: (*world.Node).ShrinkLogPartitions, shipping: true})
		r.leaveLargeFiles(c.nodes[0].Path(servertest.Product().Audit))
		r.endure(c, 90*time.Second)
	}
}

const (
	// stall is how long journald stands still now and then, as it does while it waits for a slow disk.
	stall = time.Second
	// checkSampling is how often the time of the last check is read. Of two checks within that time, only the second is
	// seen, so a gap can appear longer by as much.
	checkSampling = 500 * time.Millisecond
)

// endure sends eight reads for each write and login to nodes with the smallest partitions.
func (r *room) endure(c *cluster, length time.Duration) {
	work := loadtest.Prepare(r.t, c.root, 10*time.Second)
	mix := append(slices.Repeat([]loadtest.Request{work.Read}, 8), work.Write, work.Login)
	server := servertest.Product()
	w := &watch{cluster: c, cursor: filepath.Join(r.t.TempDir(), "cursor"),
		partitions: []*partition{{path: server.Audit}, {path: "/var"}, {path: server.Data}}}
	w.countEntries()
	before := w.entries

	stop := w.start(r.t.Context())
	defer stop()
	result := loadtest.Run(r.t, c.root.URL, length, mix...)
	stop()
	time.Sleep(stall) // journald may have a backlog.
	w.countEntries()

	entries := w.entries - before
	r.t.Logf("%d requests have left %d entries in the journal, with a 99th percentile of %s", result.Requests, entries, result.P99)
	r.t.Logf("the longest time between two checks was %s", w.longestGap)
	if entries < 2*result.Requests {
		r.t.Errorf("the journal lacks at least %d entries", 2*result.Requests-entries)
	}
	// The agents' own requests could hide a few lost entries. OpenBao lacks this metric.
	if failures := w.metric("/metrics/server", "vault_audit_sink_failure"); failures > 0 {
		r.t.Errorf("%.0f entries have not reached an audit device", failures)
	}
	for _, p := range w.partitions {
		r.t.Logf("%s has used at most %d of %d MiB", p.path, p.mostUsed>>20, p.size>>20)
		if p.size-p.mostUsed < 1<<20 {
			r.t.Errorf("%s was full", p.path)
		}
	}
	r.t.Logf("the full journal keeps the entries of %d requests", w.auditEntries()/2)
}

// leaveLargeFiles fills the half of an audit partition that its journal leaves with what three late rotations leave.
func (r *room) leaveLargeFiles(directory string) {
	for n := range 3 {
		name := fmt.Sprintf("%s/%s.%d", directory, logs.AuditFile, n+1)
		must.NoError(r.t, os.WriteFile(name, make([]byte, 36<<20), 0o600))
	}
}

// watch observes the active node. Each of its activities has its own fields.
type watch struct {
	*cluster
	cursor     string // a file with the position in the journal
	entries    int
	partitions []*partition
	lastCheck  time.Time
	longestGap time.Duration
}

type partition struct {
	path           string
	size, mostUsed int64
}

func (w *watch) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var activities sync.WaitGroup
	repeat := func(pause time.Duration, act func()) {
		activities.Go(func() {
			for range wait.Every(pause).Delayed().Attempts(ctx) {
				act()
			}
		})
	}
	repeat(time.Second, w.countEntries)
	repeat(50*time.Millisecond, w.measurePartitions)
	repeat(checkSampling, w.noteCheck)
	repeat(30*time.Second, func() { w.nodes[0].Freeze(`system-systemd\x2djournald.slice`, stall) })
	return func() {
		cancel()
		activities.Wait()
	}
}

// countEntries reads the new entries before the journal's size limit displaces them.
func (w *watch) countEntries() { w.entries += w.auditEntries("--cursor-file=" + w.cursor) }

// auditEntries counts the audit entries in the journal that journalctl's options select.
func (w *watch) auditEntries(options ...string) int {
	options = append(options, "--output=cat", "--output-fields=SYSLOG_IDENTIFIER", "--identifier="+auditTag())
	return strings.Count(w.nodes[0].AuditJournal(options...), auditTag()+"\n")
}

func (w *watch) measurePartitions() {
	for _, p := range w.partitions {
		var s unix.Statfs_t
		must.Do(unix.Statfs(w.nodes[0].Path(p.path), &s))
		p.size = int64(s.Blocks) * s.Bsize
		p.mostUsed = max(p.mostUsed, p.size-int64(s.Bavail)*s.Bsize)
	}
}

func (w *watch) noteCheck() {
	began := time.UnixMilli(int64(1000 * w.metric("/metrics", "hostcheck_last_run_timestamp_seconds")))
	if !w.lastCheck.IsZero() {
		w.longestGap = max(w.longestGap, began.Sub(w.lastCheck))
	}
	w.longestGap = max(w.longestGap, time.Since(began))
	w.lastCheck = began
}

// metric returns the sum of a metric on a page of the agent.
func (w *watch) metric(page, name string) (sum float64) {
	response := must.Get(w.root.HTTP.Get("https://prometheus:scraper@" + world.Subnet + "11:" + agent.DefaultPort + page))
	defer response.Body.Close()
	text := string(must.Get(io.ReadAll(response.Body)))
	if !strings.Contains(text, "# TYPE") {
		panic(fmt.Sprintf("%s has no metrics: %s", page, text))
	}
	for _, match := range regexp.MustCompile(`(?m)^`+name+`(?:\{.*\})? (\S+)`).FindAllStringSubmatch(text, -1) {
		sum += must.Get(strconv.ParseFloat(match[1], 64))
	}
	return sum
}
