package snapshot

import (
	"archive/tar"
	"bytes"
	"compress/flate"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"runtime"
	"runtime/metrics"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// BenchmarkTake takes, verifies, encrypts, stores and reads back a snapshot. The floor copies the same bytes to the same sink and reads them back.
func BenchmarkTake(b *testing.B) {
	b.Run("disk", func(b *testing.B) {
		compare(b, "snapshot of 10 GB, from memory to a disk", generated(b, 10e9), File{b.TempDir()})
	})
	b.Run("network", func(b *testing.B) {
		compare(b, "snapshot of 1 GB, from memory to a store at 1 Gbit/s", generated(b, 1e9), gigabit{File{b.TempDir()}})
	})
	b.Run("vault", func(b *testing.B) {
		compare(b, "snapshot of 256 MB, from Vault to a disk", filledVault(b, 256e6), File{b.TempDir()})
	})
}

func compare(b *testing.B, what string, source Source, sink Sink) {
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
		What: fmt.Sprintf("%s (%d MiB of heap)", what, heap>>20), Took: benchtest.Median(ours),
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

// generated is a server that costs no time: its archive repeats the same compressed entries, whose values are random as encrypted ones are.
func generated(b *testing.B, size int) Source {
	var entries []byte
	for value := range slices.Chunk(random(2<<20), 1<<10) {
		entries = append(entries, entry(fmt.Sprintf("logical/0c6b3f0e-5b7a-4d1c-9e57-2a41d8c3b6f9/versions/%x", sha256.Sum256(value)), string(value))...)
	}
	first, repeats := usual().state, size/len(entries)
	size = len(first) + repeats*len(entries)
	meta := fmt.Appendf(nil, `{"Index":38,"Term":3,"Size":%d}`, size)

	var plain bytes.Buffer // what the tar has got since the last segment
	crc, length, state := crc32.NewIEEE(), 0, sha256.New()
	archive := tar.NewWriter(io.MultiWriter(&plain, crc))
	write := func(p []byte) { _, err := archive.Write(p); must.NoError(b, err) }
	begin := func(name string, size int) {
		must.NoError(b, archive.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(size)}))
	}
	segments := [][]byte{{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff}} // the header of gzip
	add := func(segment []byte) {
		segments, length = append(segments, segment), length+plain.Len()
		plain.Reset()
	}
	begin("meta.json", len(meta))
	write(meta)
	begin("state.bin", size)
	write(first)
	state.Write(first)
	add(deflate(b, plain.Bytes(), (*flate.Writer).Flush))
	repeated := deflate(b, entries, (*flate.Writer).Flush)
	for range repeats {
		write(entries)
		state.Write(entries)
		add(repeated)
	}
	sums := fmt.Appendf(nil, "%x  meta.json\n%x  state.bin\n", sha256.Sum256(meta), state.Sum(nil))
	begin("SHA256SUMS", len(sums))
	write(sums)
	must.NoError(b, archive.Close())
	add(deflate(b, plain.Bytes(), (*flate.Writer).Close))
	add(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, crc.Sum32()), uint32(length)))

	return &server{standing: []cluster.SourceState{leads()}, open: func() (io.ReadCloser, error) {
		var readers []io.Reader
		for _, s := range segments {
			readers = append(readers, bytes.NewReader(s))
		}
		return io.NopCloser(struct{ io.Reader }{io.MultiReader(readers...)}), nil
	}}
}

// deflate compresses a segment that refers to no other. Those that end with Flush can be followed by more.
func deflate(b *testing.B, plain []byte, end func(*flate.Writer) error) []byte {
	var out bytes.Buffer
	w, err := flate.NewWriter(&out, flate.DefaultCompression)
	must.NoError(b, err)
	_, err = w.Write(plain)
	must.NoError(b, errors.Join(err, end(w)))
	return out.Bytes()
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

// gigabit is a directory that behaves like an object store behind a network: an upload blocks while it sends a part.
type gigabit struct{ File }

const perByte = 8 * time.Nanosecond

func (g gigabit) Create(ctx context.Context, name string) (Upload, error) {
	u, err := g.File.Create(ctx, name)
	return &gigabitUpload{Upload: u}, err
}

type gigabitUpload struct {
	Upload
	part []byte
}

func (u *gigabitUpload) Write(p []byte) (int, error) {
	return objectstore.WriteParts(&u.part, 0, p, u.send)
}
func (u *gigabitUpload) Commit() error { return errors.Join(u.send(), u.Upload.Commit()) }

func (u *gigabitUpload) send() error {
	sent := time.After(time.Duration(len(u.part)) * perByte)
	_, err := u.Upload.Write(u.part)
	u.part = u.part[:0]
	<-sent
	return err
}

func (g gigabit) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	r, err := g.File.Open(ctx, name)
	return &gigabitDownload{r, time.Now()}, err
}

type gigabitDownload struct {
	io.ReadCloser
	arrives time.Time
}

func (d *gigabitDownload) Read(p []byte) (int, error) {
	n, err := d.ReadCloser.Read(p)
	d.arrives = d.arrives.Add(time.Duration(n) * perByte)
	time.Sleep(time.Until(d.arrives))
	return n, err
}
