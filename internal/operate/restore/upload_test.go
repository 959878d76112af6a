package restore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheEndOfTheArchiveWaitsForTheApproval(t *testing.T) {
	for _, size := range []int64{100, 3*heldBack + 17} {
		for _, approve := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancelCause(t.Context())
				approved, damaged := make(chan struct{}), errors.New("damaged")
				file := &gatedFile{ctx: ctx, file: bytes.NewReader(make([]byte, size)), size: size, approved: approved}
				var err error
				go func() { _, err = io.Copy(io.Discard, file) }()
				synctest.Wait()
				if got := file.offset.Load(); got != max(0, size-heldBack) {
					t.Errorf("%d of %d bytes were read before the approval", got, size)
				}
				if approve {
					close(approved)
					synctest.Wait()
				}
				cancel(damaged)
				synctest.Wait()
				if whole := file.offset.Load() == size; whole != approve || file.end() != approve || errors.Is(err, damaged) == approve {
					t.Errorf("approved: %t; read %d of %d bytes, %v", approve, file.offset.Load(), size, err)
				}
			})
		}
	}
}

func TestOnlyAnUploadThatStandsStillIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, began := &gatedFile{size: 1e9}, time.Now()
		go func() {
			for range 60 {
				time.Sleep(time.Minute)
				file.offset.Add(1000)
			}
		}()
		r := &run{pace: usualPace, Options: Options{Print: func(string) {}}}
		fails(t, r.watch(t.Context(), file), "no progress for 2m0s")
		if took := time.Since(began); took < 62*time.Minute || took > 63*time.Minute {
			t.Errorf("given up after %s", took)
		}
	})
}
