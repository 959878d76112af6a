package snapshot

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"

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
}

func (s stalled) Create(ctx context.Context, name string) (Upload, error) {
	u, err := s.File.Create(ctx, name)
	return stalledUpload{u, s.resume}, err
}

func (u stalledUpload) Write(p []byte) (int, error) {
	<-u.resume
	return u.Upload.Write(p)
}

// While a sink is busy the download goes on, by one part and no more.
func TestDownloadRunsOnePartAhead(t *testing.T) {
	archive, k := largeArchive(t, 3*defaultPart), key(t)
	synctest.Test(t, func(t *testing.T) {
		download := newCounter()
		source := &server{standing: []cluster.Standing{leads()}, open: func() (io.ReadCloser, error) {
			return io.NopCloser(io.TeeReader(bytes.NewReader(archive), download)), nil
		}}
		sink := stalled{File{t.TempDir()}, make(chan struct{})}
		go func() {
			synctest.Wait()
			if got := download.size; got < defaultPart*9/10 || got > defaultPart*11/10 {
				t.Errorf("downloaded %d bytes, want about %d", got, defaultPart)
			}
			close(sink.resume)
		}()
		r, err := taker(t, source, k, sink).Run(t.Context(), true)
		if err != nil || !bytes.Equal(opened(t, sink, r.Sinks[0].Archive, k), archive) {
			t.Errorf("the stored archive differs: %v", err)
		}
	})
}

// The archive is larger than the queues, so that the failure comes during the download. synctest fails if a goroutine is left.
func TestSinkFailsHalfway(t *testing.T) {
	source, k := &server{archive: largeArchive(t, 2*defaultPart), standing: []cluster.Standing{leads()}}, key(t)
	synctest.Test(t, func(t *testing.T) {
		full, good := &trouble{File: File{t.TempDir()}, room: 1 << 20}, File{t.TempDir()}
		for _, sinks := range [][]Sink{{full}, {full, good}} {
			r, err := taker(t, source, k, sinks...).Run(t.Context(), true)
			if err == nil || !strings.Contains(r.Sinks[0].Error, "no space left") {
				t.Fatalf("%+v, %v", r, err)
			}
			empty(t, full.File)
			if len(sinks) == 2 && !bytes.Equal(opened(t, good, r.Sinks[1].Archive, k), source.archive) {
				t.Error("the archive in the other sink differs")
			}
		}
	})
}
