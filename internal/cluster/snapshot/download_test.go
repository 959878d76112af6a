package snapshot

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// locking is a server that answers nothing while a change of its state waits for the downloads.
type locking struct {
	archive []byte

	mu        sync.Mutex
	standing  cluster.SourceState
	downloads int
	opened    int
	waiting   bool
	slow      time.Duration // for each answer
}

func (s *locking) with(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *locking) State(ctx context.Context) (now cluster.SourceState, _ error) {
	for waiting := true; waiting; {
		if wait.Sleep(ctx, s.slow+10*time.Millisecond) != nil {
			return now, ctx.Err()
		}
		s.with(func() { now, waiting = s.standing, s.waiting })
	}
	return now, nil
}

func (s *locking) Open(ctx context.Context) (io.ReadCloser, error) {
	s.with(func() { s.downloads++; s.opened++ })
	r, w := io.Pipe()
	context.AfterFunc(ctx, func() { w.CloseWithError(ctx.Err()) })
	go func() {
		_, _ = io.Copy(w, bytes.NewReader(s.archive))
		s.with(func() { s.downloads-- })
		w.Close()
	}()
	return r, nil
}

// change waits for the downloads, and returns for how long.
func (s *locking) change(to cluster.SourceState) time.Duration {
	began := time.Now()
	for waiting := true; waiting; time.Sleep(10 * time.Millisecond) {
		s.with(func() {
			if s.waiting = s.downloads > 0; !s.waiting {
				s.standing = to
			}
			waiting = s.waiting
		})
	}
	return time.Since(began)
}

func TestStepDownAbortsTheDownload(t *testing.T) {
	archive, k := largeArchive(t, 2*objectstore.DefaultPart), key(t)
	elected := leads()
	elected.Since = "later"
	for name, after := range map[string]cluster.SourceState{"standby": {Unsealed: true}, "sealed": {}, "elected again": elected} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source, sink := &locking{archive: archive, standing: leads()}, stalled{File{Directory: t.TempDir()}, make(chan struct{})}
				go func() {
					time.Sleep(time.Minute)
					if waited := source.change(after); waited > firstPatience+2*watchInterval {
						t.Errorf("the change waited for %v", waited)
					}
					close(sink.resume)
				}()
				r, err := taker(t, source, k, sink).Run(t.Context(), false)
				<-sink.resume
				if after.Active {
					if err != nil || !bytes.Equal(opened(t, sink, r.Sinks[0].Archive, k), archive) {
						t.Errorf("the backup was not repeated: %v", err)
					}
					return
				}
				if err == nil || !strings.Contains(err.Error(), "the snapshot was aborted") {
					t.Errorf("got %v", err)
				}
				empty(t, sink.File)
			})
		})
	}
}

func TestSlowServerIsBackedUpInALaterAttempt(t *testing.T) {
	archive, k := largeArchive(t, 2*objectstore.DefaultPart), key(t)
	synctest.Test(t, func(t *testing.T) {
		source := &locking{archive: archive, standing: leads(), slow: 4500 * time.Millisecond}
		_, err := taker(t, source, k, trickling{File{Directory: t.TempDir()}, time.Second}).Run(t.Context(), false)
		if err != nil || source.opened != 3 {
			t.Errorf("%d downloads, %v", source.opened, err)
		}
	})
}

// The archive is complete once it is downloaded, however long the sink needs for its end.
func TestStepDownAfterTheDownloadKeepsTheBackup(t *testing.T) {
	archive, k := largeArchive(t, objectstore.DefaultPart/4), key(t)
	synctest.Test(t, func(t *testing.T) {
		source := &locking{archive: archive, standing: leads()}
		time.AfterFunc(30*time.Second, func() { source.change(cluster.SourceState{Unsealed: true}) })
		if _, err := taker(t, source, k, trickling{File{Directory: t.TempDir()}, 10 * time.Second}).Run(t.Context(), false); err != nil {
			t.Error(err)
		}
	})
}

// gated is a sink that accepts nothing, and reports when an archive begins to arrive.
type gated struct {
	File
	arrived func()
}

type gatedUpload struct {
	stalledUpload
	arrived func()
}

func (s gated) Create(ctx context.Context, name string) (Upload, error) {
	u, err := s.File.Create(ctx, name)
	return gatedUpload{stalledUpload{u, nil, ctx}, s.arrived}, err
}

func (u gatedUpload) Write(p []byte) (int, error) {
	u.arrived()
	return u.stalledUpload.Write(p)
}

// The sink never accepts a byte, so the real server can only reconfigure autopilot, step down and seal itself if the download is aborted.
func TestRealServerStepsDownAndSealsDespiteAHangingSink(t *testing.T) {
	v := newWorld(t).start(1, nil)
	root := v.initialize()
	c := v.client(root)
	c.SetMaxRetries(0)
	if err := c.Sys().Mount("kv", &api.MountInput{Type: "kv"}); err != nil {
		t.Fatal(err)
	}
	value := map[string]any{"value": fmt.Sprintf("%x", random(250<<10))}
	for i := range 64 { // more than the buffers of the branch and of the connection hold
		if _, err := c.Logical().Write(fmt.Sprint("kv/", i), value); err != nil {
			t.Fatal(err)
		}
	}
	token := v.limited(root)
	reconfigure := func() error {
		_, err := c.Logical().Write("sys/storage/raft/autopilot/configuration", map[string]any{"max_trailing_logs": 2000})
		return err
	}
	for i, change := range []func() error{reconfigure, c.Sys().StepDown, c.Sys().Seal} {
		v.leads()
		before, err := v.source(token).State(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		arrived, ended := make(chan struct{}), make(chan struct{})
		sink := gated{File{Directory: t.TempDir()}, sync.OnceFunc(func() { close(arrived) })}
		go func() {
			defer close(ended)
			_, err = taker(t, v.source(token), key(t), sink).Run(ctx, true)
		}()
		select {
		case <-arrived:
		case <-ended:
			t.Fatal(err)
		}
		if err := change(); err != nil {
			t.Error(err)
		}
		eventually.Succeeds(t, "the server has changed its state", time.Minute, func() error {
			now, err := v.source(token).State(t.Context())
			if err == nil && i > 0 && sameTerm(before, now) {
				err = errors.New("it is still active")
			}
			return err
		})
		stop()
		<-ended
		empty(t, sink.File)
	}
}
