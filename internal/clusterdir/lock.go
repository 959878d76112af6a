package clusterdir

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

const lockFile = OutDir + "/up.lock"

// Lock keeps a second run on this computer out. Where files cannot be locked, only the cluster's lock does.
func (d Directory) Lock() (unlock func(), err error) {
	if err := os.MkdirAll(d.Path(OutDir), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(d.Path(lockFile), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	// IsLocked may have the lock for a moment.
	for range wait.Every(20 * time.Millisecond).For(200 * time.Millisecond).Attempts(context.Background()) {
		if err := filelock.Try(file); !errors.Is(err, syscall.EWOULDBLOCK) {
			return func() { filelock.Release(file) }, nil
		}
	}
	file.Close()
	return nil, hints.With(fmt.Errorf("another imagebuild up is running in %s", d), "wait until it has ended")
}

// IsLocked reports whether a run on this computer has the lock. It writes nothing.
func (d Directory) IsLocked() bool {
	file, err := os.Open(d.Path(lockFile))
	if err != nil {
		return false
	}
	defer filelock.Release(file)
	return errors.Is(filelock.Try(file), syscall.EWOULDBLOCK)
}
