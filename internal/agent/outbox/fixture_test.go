package outbox

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// machine is a node with an outbox. The test writes in the place of its server.
type machine struct {
	t        testing.TB
	root     string
	log      string
	key      *age.X25519Identity
	settings node.AuditTrail
	ahead    atomic.Int64 // how far the clock is ahead
	outbox   *Outbox
	client   Client
	stop     func()
	written  []string
}

func newMachine(t testing.TB, stores ...objectstore.Store) *machine {
	return newMachineOn(t, t.TempDir(), stores...)
}

func newMachineOn(t testing.TB, partition string, stores ...objectstore.Store) *machine {
	root := must.Get(os.MkdirTemp("", "outbox")) // The path of a socket must be short.
	t.Cleanup(func() { os.RemoveAll(root) })
	for _, path := range []string{SocketPath, StatusPath} {
		must.NoError(t, os.MkdirAll(filepath.Dir(root+path), 0o700))
	}
	m := &machine{t: t, root: root, log: partition + "/audit.log", key: must.Get(agekey.Generate()), client: Client{root}, stop: func() {}}
	m.settings = node.AuditTrail{Cluster: "prod", NodeID: "first", Recipients: []string{m.key.Recipient().String()}, KeepFor: 365 * 24 * time.Hour}
	for _, store := range stores {
		m.settings.Stores = append(m.settings.Stores, store.Name())
	}
	m.configure()
	m.restart()
	t.Cleanup(func() { m.stop() })
	m.tick()
	return m
}

func (m *machine) configure() { must.NoError(m.t, m.settings.Write(m.root)) }

func (m *machine) now() time.Time { return time.Now().Add(time.Duration(m.ahead.Load())) }

func (m *machine) pass(d time.Duration) { m.ahead.Add(int64(d)) }

// restart forgets all that is not on the partition.
func (m *machine) restart() {
	m.stop()
	o := &Outbox{Retention: logs.Retention{File: m.log, Size: 64 << 10, Keep: logs.KeepAll}, Root: m.root, Log: slog.New(slog.DiscardHandler), Now: m.now}
	listener := must.Get(net.Listen("unix", m.root+SocketPath))
	ctx, cancel := context.WithCancel(context.Background())
	served := make(chan error)
	go func() { served <- o.Serve(ctx, listener) }()
	m.outbox = o
	m.stop = func() {
		cancel()
		must.NoError(m.t, <-served)
	}
}

func (m *machine) tick() { m.outbox.tick(m.t.Context()) }

func (m *machine) seal() Status { return must.Get(m.client.Seal(m.t.Context())) }

func (m *machine) status() Status { return must.Get(m.client.Status(m.t.Context())) }

// entry returns a new entry, and expects it in the pieces.
func (m *machine) entry(payload string) string {
	line := fmt.Sprintf(`{"request":{"id":"%06d","path":%q},"time":%q,"type":"request"}`+"\n", len(m.written), payload, m.now().UTC().Format(time.RFC3339Nano))
	m.written = append(m.written, line)
	return line
}

func (m *machine) append(name, text string) {
	file := must.Get(os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600))
	defer file.Close()
	must.Get(file.WriteString(text))
	must.NoError(m.t, os.Chtimes(name, time.Time{}, m.now()))
}

func (m *machine) write() { m.append(m.log, m.entry("kv/a")) }

func (m *machine) rotate() {
	for _, f := range slices.Backward(must.Get(m.outbox.Retention.NewestFirst())) {
		var number int
		_, _ = fmt.Sscanf(f.Name, m.log+".%d", &number) // The current file has none.
		must.NoError(m.t, os.Rename(f.Name, fmt.Sprint(m.log, ".", number+1)))
	}
}

func (m *machine) pieces(sink objectstore.Store) []audittrail.Listed {
	return must.Get(audittrail.In(sink, m.settings.Cluster).ListSince(m.t.Context(), time.Time{}))
}

func (m *machine) open(store audittrail.Store, p audittrail.Piece, key age.Identity) (audittrail.Header, string) {
	opened := must.Get(audittrail.Open(p, must.Get(store.Get(m.t.Context(), p)), key))
	return opened.Header, string(must.Get(io.ReadAll(must.Get(new(audittrail.Decompressor).Lines(opened)))))
}

// read returns the sorted lines in a store.
func (m *machine) read(sink objectstore.Store) (lines []string) {
	for _, listed := range m.pieces(sink) {
		_, text := m.open(audittrail.In(sink, m.settings.Cluster), listed.Piece, m.key)
		lines = slices.AppendSeq(lines, strings.Lines(text))
	}
	slices.Sort(lines)
	return lines
}

func (m *machine) gaps(sink objectstore.Store) []audittrail.Gap {
	var chains audittrail.Chains
	for _, listed := range m.pieces(sink) {
		chains.Add(listed.Piece)
	}
	for _, head := range m.status().Heads {
		chains.Expect(head)
	}
	return chains.Missing(time.Time{}, time.Time{})
}

// requireAllOnce fails unless a store has each entry once, and the further lines.
func (m *machine) requireAllOnce(sink objectstore.Store, further ...string) {
	m.t.Helper()
	want := slices.Sorted(slices.Values(slices.Concat(m.written, further)))
	if got := m.read(sink); !slices.Equal(got, want) {
		m.t.Fatalf("got %d lines, want %d:\n%.2000s", len(got), len(want), strings.Join(got, ""))
	}
	if gaps := m.gaps(sink); len(gaps) > 0 {
		m.t.Fatalf("gaps: %v", gaps)
	}
}
