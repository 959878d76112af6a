package snapshot

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster"
)

// stalled is a sink that accepts nothing until resume is closed.
type stalled struct {
	File
	resume chan struct{}
}

type stalledUpload struct {
	Upload
	resume chan struct{}
	ctx    context.Context //nolint:containedctx // For the lifetime of one upload.
}

func (s stalled) Create(ctx context.Context, name string) (Upload, error) {
	u, err := s.File.Create(ctx, name)
	return stalledUpload{u, s.resume, ctx}, err
}

func (u stalledUpload) Write(p []byte) (int, error) {
	select {
	case <-u.resume:
		return u.Upload.Write(p)
	case <-u.ctx.Done():
		return 0, u.ctx.Err()
	}
}

// While a sink is busy the download goes on, by one part and no more.
func TestDownloadRunsOnePartAhead(t *testing.T) {
	archive, k := largeArchive(t, 3*objectstore.DefaultPart), key(t)
	synctest.Test(t, func(t *testing.T) {
		download := newCounter()
		source := &server{standing: []cluster.SourceState{leads()}, open: func() (io.ReadCloser, error) {
			return io.NopCloser(io.TeeReader(bytes.NewReader(archive), download)), nil
		}}
		sink := stalled{File{Directory: t.TempDir()}, make(chan struct{})}
		go func() {
			synctest.Wait()
			if got := download.size; got < objectstore.DefaultPart*9/10 || got > objectstore.DefaultPart*11/10 {
				t.Errorf("downloaded %d bytes, want about %d", got, objectstore.DefaultPart)
			}
			close(sink.resume)
		}()
		r, err := taker(t, source, k, sink).Run(t.Context(), true)
		if err != nil || !bytes.Equal(opened(t, sink, r.Sinks[0].Archive, k), archive) {
			t.Errorf("the stored backup differs: %v", err)
		}
	})
}

// The archive is larger than the queues, so that the failure comes during the download. synctest fails if a goroutine is left.
func TestSinkFailsHalfway(t *testing.T) {
	source, k := &server{archive: largeArchive(t, 2*objectstore.DefaultPart), standing: []cluster.SourceState{leads()}}, key(t)
	synctest.Test(t, func(t *testing.T) {
		full, good := &trouble{File: File{Directory: t.TempDir()}, room: 1 << 20}, File{Directory: t.TempDir()}
		for _, sinks := range [][]Sink{{full}, {full, good}} {
			r, err := taker(t, source, k, sinks...).Run(t.Context(), true)
			if err == nil || !strings.Contains(r.Sinks[0].Error, "no space left") {
				t.Fatalf("%+v, %v", r, err)
			}
			empty(t, full.File)
			if len(sinks) == 2 && !bytes.Equal(opened(t, good, r.Sinks[1].Archive, k), source.archive) {
				t.Error("the backup in the other sink differs")
			}
		}
	})
}

// trickling is a sink that takes its time for each write.
type trickling struct {
	File
	pause time.Duration
}

type tricklingUpload struct {
	Upload
	pause time.Duration
}

func (s trickling) Create(ctx context.Context, name string) (Upload, error) {
	u, err := s.File.Create(ctx, name)
	return tricklingUpload{u, s.pause}, err
}

func (u tricklingUpload) Write(p []byte) (int, error) {
	time.Sleep(u.pause)
	return u.Upload.Write(p)
}

// mute is a sink that never answers a listing.
type mute struct{ File }

func (mute) List(ctx context.Context) ([]Object, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestSlowSinkCostsTheOthersNothing(t *testing.T) {
	source, k := &server{archive: largeArchive(t, 2*objectstore.DefaultPart), standing: []cluster.SourceState{leads()}}, key(t)
	for name, c := range map[string]struct {
		slow    Sink
		failure string // empty: the slow sink gets an archive too
		backups int    // that the fast sink gets meanwhile
	}{
		"it trickles":            {trickling{File{Directory: t.TempDir()}, 2 * time.Second}, "", 1},
		"it takes two intervals": {trickling{File{Directory: t.TempDir()}, 35 * time.Second}, "", 3},
		"its upload hangs":       {stalled{File{Directory: t.TempDir()}, nil}, "no progress for 10m", 1},
		"its listing hangs":      {mute{File{Directory: t.TempDir()}}, "no progress for 10m", 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fast, began := File{Directory: t.TempDir()}, time.Now()
				tk := taker(t, source, k, c.slow, fast)
				tk.Every = recheck
				var reported time.Duration
				tk.Progress = func(r Result) {
					if reported == 0 && r.Sinks[1].Stored {
						reported = time.Since(began)
					}
				}
				r, _ := tk.Run(t.Context(), false)
				if reported == 0 || reported > 2*maxDelay {
					t.Errorf("the fast sink's backup was reported after %v", reported)
				}
				if n := len(list(t, fast)) / 2; n != c.backups {
					t.Errorf("the fast sink got %d backups, want %d", n, c.backups)
				}
				if got := r.Sinks[0].Error; (got == "") != (c.failure == "") || !strings.Contains(got, c.failure) {
					t.Fatalf("the slow sink: %q, want %q", got, c.failure)
				}
				for i, s := range tk.Sinks {
					if r.Sinks[i].Error == "" && !bytes.Equal(opened(t, s, r.Sinks[i].Archive, k), source.archive) {
						t.Errorf("the backup in sink %d differs", i)
					}
				}
			})
		})
	}
}

func TestSinksOfOneSpeedShareADownload(t *testing.T) {
	source, k := &server{archive: largeArchive(t, 2*objectstore.DefaultPart), standing: []cluster.SourceState{leads()}}, key(t)
	synctest.Test(t, func(t *testing.T) {
		r, err := taker(t, source, k, trickling{File{Directory: t.TempDir()}, time.Second}, trickling{File{Directory: t.TempDir()}, time.Second}).Run(t.Context(), false)
		if err != nil || r.Sinks[0].Archive != r.Sinks[1].Archive {
			t.Errorf("%+v, %v", r, err)
		}
	})
}
