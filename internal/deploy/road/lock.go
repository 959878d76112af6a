package road

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Lock keeps a second run on this computer out. Where files cannot be locked, only the cluster's lock does.
func (d Directory) Lock() (unlock func(), err error) {
	if err := os.MkdirAll(d.Path(OutDir), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(d.Path(OutDir+"/up.lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(file); errors.Is(err, syscall.EWOULDBLOCK) {
		file.Close()
		return nil, hints.With(fmt.Errorf("another imagebuild up is running in %s", d), "wait until it has ended")
	}
	return func() { file.Close() }, nil
}
