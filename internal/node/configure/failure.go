package configure

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/node"
)

// Record leaves the error of [Run] for the node's report, or removes the last one if failure is nil. The mistakes in an invalid node.hcl can quote
// it, so only their place is recorded.
func Record(o Options, failure error) {
	path := filepath.Join(o.Root, check.ConfigureErrorPath)
	var mistakes node.ConfigErrors
	if errors.As(failure, &mistakes) && len(mistakes) > 0 {
		failure = fmt.Errorf("%s:%d: node.hcl is invalid; the console and the journal show the mistakes", mistakes[0].File, mistakes[0].Line)
	}
	var err error
	if failure == nil {
		err = os.Remove(path)
	} else {
		err = atomicfile.WriteFile(path, []byte(failure.Error()+"\n"), 0o600)
	}
	// Without root, or on a host that is not a node, there is no report to inform.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		o.Log.Warn("cannot record the result for the report", "error", err)
	}
}
