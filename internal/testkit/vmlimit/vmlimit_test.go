package vmlimit

import (
	"context"
	"testing"
	"time"
)

func TestAcquire(t *testing.T) {
	dir := t.TempDir()
	take := func(n int) func() {
		t.Helper()
		release, err := acquire(t.Context(), dir, n, 2)
		if err != nil {
			t.Fatal(err)
		}
		return release
	}
	first, second := take(1), take(1)
	full, cancel := context.WithTimeout(t.Context(), 2*pollInterval)
	defer cancel()
	if _, err := acquire(full, dir, 1, 2); err == nil {
		t.Fatal("a third machine may run")
	}
	// Who wants all of them comes to its turn, and who comes later waits behind it.
	all, later := make(chan func(), 1), make(chan func(), 1)
	go func() {
		release, _ := acquire(context.Background(), dir, 2, 2)
		all <- release
	}()
	time.Sleep(2 * pollInterval)
	go func() {
		release, _ := acquire(context.Background(), dir, 1, 2)
		later <- release
	}()
	first()
	select {
	case <-all:
		t.Fatal("got two slots when one was free")
	case <-later:
		t.Fatal("overtook who came before")
	case <-time.After(2 * pollInterval):
	}
	second()
	release := <-all
	select {
	case <-later:
		t.Fatal("a machine runs beside one that wants to be alone")
	case <-time.After(2 * pollInterval):
	}
	release()
	(<-later)()
	if _, err := acquire(t.Context(), dir, 3, 2); err == nil {
		t.Error("got more slots than there are")
	}
}
