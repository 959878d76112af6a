// Package vmlimit bounds how many virtual machines the tests of all packages run at once. An emulated machine keeps one processor
// busy; with more of them than processors their boots run into the deadlines of systemd and Raft. `go test` runs each package in a process of its own, so the
// slots are locked files, which the kernel releases when a process dies.
package vmlimit

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Count is how many machines run at once.
func Count() int { return min(2, runtime.NumCPU()) }

const pollInterval = 200 * time.Millisecond

// Acquire waits for n slots and returns what releases them.
func Acquire(ctx context.Context, n int) (release func(), err error) {
	return acquire(ctx, filepath.Join(os.TempDir(), "strongroom-slots"), n, Count())
}

func acquire(ctx context.Context, dir string, n, count int) (release func(), err error) {
	if n > count {
		return nil, fmt.Errorf("acquire %d slots: there are %d", n, count)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	var held []*os.File
	free := sync.OnceFunc(func() {
		for _, f := range held {
			f.Close() // and with that the lock is gone
		}
	})
	defer func() {
		if err != nil {
			free()
		}
	}()
	// One process at a time collects its slots, in the order of arrival: two that want all of them would wait for each other for ever,
	// and one that wants all would never find them free at once.
	queue, err := lock(ctx, filepath.Join(dir, "queue"))
	if err != nil {
		return nil, err
	}
	defer queue.Close()
	for len(held) < n {
		names := make([]string, count)
		for i := range names {
			names[i] = filepath.Join(dir, fmt.Sprint("slot-", i))
		}
		f, err := lock(ctx, names...)
		if err != nil {
			return nil, err
		}
		held = append(held, f)
	}
	return free, nil
}

// lock waits until one of the files can be locked.
func lock(ctx context.Context, names ...string) (*os.File, error) {
	for {
		for _, name := range names {
			f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
			if err != nil {
				return nil, err
			}
			if err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err == nil {
				return f, nil
			}
			f.Close()
			if err != unix.EWOULDBLOCK {
				return nil, fmt.Errorf("lock %s: %w", name, err)
			}
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(pollInterval):
		}
	}
}
