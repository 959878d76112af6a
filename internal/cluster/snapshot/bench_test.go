package snapshot

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"runtime"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// BenchmarkTake takes, verifies, encrypts, stores and reads back a snapshot. The floor copies the same bytes to the same sink and reads them back.
func BenchmarkTake(b *testing.B) {
	source, sink := filledVault(b, 256e6), File{Directory: b.TempDir()}
	var ours, floor []time.Duration
	var heap uint64
	for b.Loop() {
		var result Result
		var err error
		heap = max(heap, peakHeap(func() {
			ours = append(ours, benchtest.Time(func() { result, err = taker(b, source, key(b), sink).Run(b.Context(), true) }))
		}))
		must.NoError(b, err)
		must.NoError(b, sink.Remove(b.Context(), result.Sinks[0].Archive))
		floor = append(floor, benchtest.Time(func() { copyPlain(b, source, sink, "floor") }))
		must.NoError(b, sink.Remove(b.Context(), "floor"))
	}
	benchtest.Report(b, benchtest.Row{
		What: fmt.Sprintf("snapshot of 256 MB, from Vault to a disk (%d MiB of heap)", heap>>20), Took: benchtest.Median(ours),
		Peer: "copy and read back", PeerTook: benchtest.Median(floor), Goal: 1.3,
	})
}

func copyPlain(b *testing.B, source Source, sink Sink, name string) {
	archive, err := source.Open(b.Context())
	must.NoError(b, err)
	defer archive.Close()
	upload, err := sink.Create(b.Context(), name)
	must.NoError(b, err)
	_, err = io.Copy(upload, archive)
	must.NoError(b, errors.Join(err, upload.Commit()))
	stored, err := sink.Open(b.Context(), name)
	must.NoError(b, err)
	defer stored.Close()
	_, err = io.Copy(struct{ io.Writer }{io.Discard}, stored) // Discard itself reads 8 KiB at a time
	must.NoError(b, err)
}

// peakHeap returns by how much the heap grows while a function runs, garbage included.
func peakHeap(run func()) uint64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	heap := func() uint64 { metrics.Read(sample); return sample[0].Value.Uint64() }
	runtime.GC()
	before, result := heap(), make(chan uint64)
	go func() {
		for peak := before; ; {
			select {
			case result <- peak - before:
				return
			case <-time.After(20 * time.Millisecond):
				peak = max(peak, heap())
			}
		}
	}()
	run()
	return <-result
}

func filledVault(b *testing.B, size int) Source {
	v := newWorld(b).start(1, nil)
	root := v.initialize()
	client := v.client(root)
	must.NoError(b, client.Sys().Mount("data", &api.MountInput{Type: "kv"}))
	value := hex.EncodeToString(random(128 << 10))
	for i := range size / len(value) {
		_, err := client.Logical().Write(fmt.Sprintf("data/%d", i), map[string]any{"value": value})
		must.NoError(b, err)
	}
	return v.source(root)
}
