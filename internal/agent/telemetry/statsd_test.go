package telemetry_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// receiver is a StatsD server that remembers every line.
type receiver struct {
	conn net.PacketConn
	mu   sync.Mutex
	seen map[string]int
	size int // of the largest packet
}

func newReceiver(t *testing.T) *receiver {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &receiver{conn: conn, seen: map[string]int{}}
	t.Cleanup(func() { conn.Close() })
	go func() {
		buf := make([]byte, 1<<16)
		for {
			n, _, err := conn.ReadFrom(buf)
			if err != nil {
				return
			}
			r.mu.Lock()
			r.size = max(r.size, n)
			for line := range strings.SplitSeq(strings.TrimSpace(string(buf[:n])), "\n") {
				r.seen[line]++
			}
			r.mu.Unlock()
		}
	}()
	return r
}

func (r *receiver) addr() string { return r.conn.LocalAddr().String() }

// wants waits for lines.
func (r *receiver) wants(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		eventually.Succeeds(t, "receive "+line, time.Minute, func() error {
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.seen[line] == 0 {
				return fmt.Errorf("received only %v", r.seen)
			}
			return nil
		})
	}
}

func (r *receiver) has(prefix string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for line := range r.seen {
		if strings.HasPrefix(line, prefix) {
			return true
		}
	}
	return false
}

// push starts the sender and gives what stops it.
func push(t *testing.T, e *telemetry.Exporter, o telemetry.StatsD, log *slog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); e.Push(ctx, o, log) }()
	stop = sync.OnceFunc(func() { cancel(); <-done })
	t.Cleanup(stop)
	return stop
}

func TestStatsD(t *testing.T) {
	plain, dog := newReceiver(t), newReceiver(t)
	e := telemetry.NewExporter(telemetry.Build{})
	e.SetNode(telemetry.Node{ID: "i-1", Cluster: "prod", Address: "10.1.0.11"})
	push(t, e, telemetry.StatsD{StatsDAddress: plain.addr(), DogStatsDAddr: dog.addr(), DogStatsDTags: []string{"env:test"}, DisableHostname: true}, quiet)
	plain.wants(t, "hostcheck.gate_open:0|g")

	e.SetGateReport(document(nil)) // the gate's: ssh-absent passes
	e.SetJoin(telemetry.Join{State: "waiting", States: []string{"waiting", "ready"}})
	e.SetGate(true)
	e.SetTLSExpiry("node", time.Now().Add(230*time.Hour))
	plain.wants(t, "hostcheck.verdict.fail:1|g", "hostcheck.verdict.pass:0|g", "hostcheck.last_run_timestamp_seconds:1700000000.5|g",
		"hostcheck.gate_open:1|g", "hostcheck.join_state.waiting:1|g", "hostcheck.join_state.ready:0|g",
		"hostcheck.checks.must.fail:1|g", "hostcheck.checks.should.unknown:1|g", "hostcheck.checks.should.fail:0|g")
	if plain.has("hostcheck.run_duration") {
		t.Error("the run of another process is timed")
	}
	e.SetReport(document(func(d *report.Document) {
		d.Controls[2].Outcome = control.Fail
		d.Controls[0].Waiver = &report.Waiver{Owner: "o", Expires: time.Now().Add(36 * time.Hour)}
	}), false)
	plain.wants(t, "hostcheck.drift.ssh-absent:1|c", "hostcheck.run_duration:20|ms", "hostcheck.checks.must.fail:2|g")
	const tags = "|#env:test,cluster:prod,node:10.1.0.11,node_id:i-1"
	dog.wants(t, "hostcheck.verdict:1|g"+tags+",verdict:fail", "hostcheck.verdict:0|g"+tags+",verdict:pass", "hostcheck.gate_open:1|g"+tags,
		"hostcheck.join_state:1|g"+tags+",state:waiting", "hostcheck.checks:2|g"+tags+",severity:must,status:fail",
		"hostcheck.drift:1|c"+tags+",check:ssh-absent", "hostcheck.run_duration:20|ms"+tags, "hostcheck.last_run_timestamp_seconds:1700000000.5|g"+tags)
	dog.wants(t, "hostcheck.check_failed:1|g"+tags+",severity:must,check:memory-swap-off")
	plain.wants(t, "hostcheck.node.prod.10_1_0_11.drift.ssh-absent:1|c", "hostcheck.node.prod.10_1_0_11.check_failed.must.ssh-absent:1|g")
	for _, prefix := range []string{"hostcheck.waiver_days_left.memory-swap-off:1.", "hostcheck.tls_days_left.node:9."} {
		if !plain.has(prefix) {
			t.Errorf("nothing begins with %s", prefix)
		}
	}
	for name, r := range map[string]*receiver{"StatsD": plain, "DogStatsD": dog} {
		r.mu.Lock()
		if r.size == 0 || r.size > 1432 {
			t.Errorf("%s: a packet of %d bytes", name, r.size)
		}
		r.mu.Unlock()
	}
}

func TestControlsThatNeverFailedAreOnlyReset(t *testing.T) {
	dog := newReceiver(t)
	e := telemetry.NewExporter(telemetry.Build{})
	e.SetNode(telemetry.Node{Cluster: "prod", Address: "10.1.0.11"})
	e.SetGateReport(document(nil))
	push(t, e, telemetry.StatsD{DogStatsDAddr: dog.addr(), DisableHostname: true}, quiet)
	const tags = "|g|#cluster:prod,node:10.1.0.11"
	for i := range 6 {
		e.SetReport(document(func(d *report.Document) { d.Started = time.Unix(int64(i), 0) }), false)
		dog.wants(t, fmt.Sprint("hostcheck.last_run_timestamp_seconds:", i, tags))
	}
	e.SetReport(document(passing), false)
	dog.wants(t, "hostcheck.check_failed:0"+tags+",severity:must,check:memory-swap-off")
	dog.mu.Lock()
	defer dog.mu.Unlock()
	if n := dog.seen["hostcheck.check_failed:0"+tags+",severity:must,check:ssh-absent"]; n != 3 {
		t.Errorf("a control that passes was sent %d times, want 3", n)
	}
}

func TestStatsDNames(t *testing.T) {
	r := newReceiver(t)
	push(t, telemetry.NewExporter(telemetry.Build{}), telemetry.StatsD{StatsDAddress: r.addr(), MetricsPrefix: "acme", DisableHostname: true}, quiet)
	r.wants(t, "acme.hostcheck.gate_open:0|g")

	named := newReceiver(t)
	push(t, telemetry.NewExporter(telemetry.Build{}), telemetry.StatsD{StatsDAddress: named.addr()}, quiet)
	named.wants(t, "hostcheck."+must.Get(os.Hostname())+".gate_open:0|g")
}

// A receiver that is not there, or not even a name, costs a line in the log.
func TestStatsDReceiverIsAway(t *testing.T) {
	addr := porttest.Address(t, "127.0.0.1")
	var mu sync.Mutex
	var text bytes.Buffer
	log := slog.New(hints.NewTextHandler(writer(func(p []byte) (int, error) {
		mu.Lock()
		defer mu.Unlock()
		return text.Write(p)
	}), nil))
	e := telemetry.NewExporter(telemetry.Build{})
	stop := push(t, e, telemetry.StatsD{StatsDAddress: addr, DogStatsDAddr: "no..name:8125"}, log)
	for range 5000 {
		e.SetReport(document(nil), false) // none of them waits
	}
	eventually.Succeeds(t, "the log names both receivers", time.Minute, func() error {
		mu.Lock()
		told := text.String()
		mu.Unlock()
		if strings.Contains(told, addr) && strings.Contains(told, "no..name") {
			return nil
		}
		e.SetGate(!e.GateOpen())
		return fmt.Errorf("it contains: %s", told)
	})
	stop()
	mu.Lock()
	defer mu.Unlock()
	if n := strings.Count(text.String(), "\n"); n > 4 {
		t.Errorf("%d lines:\n%s", n, text.String())
	}
}

type writer func([]byte) (int, error)

func (w writer) Write(p []byte) (int, error) { return w(p) }
