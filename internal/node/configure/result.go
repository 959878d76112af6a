package configure

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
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
		err = atomicfile.WriteFile(path, check.EncodeConfigureFailure(failure), 0o600)
	}
	// Without root, or on a host that is not a node, there is no report to inform.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		o.Log.Warn("cannot record the result for the report", "error", err)
	}
}

const (
	// FirstCertificateWait is how long a first boot pauses for the node's certificate. The boot then continues with a
	// failure, so that the agent can report it.
	FirstCertificateWait = 15 * time.Minute
	// rereadInterval is how often a waiting node reads its node.hcl again, which may be what keeps the operator out.
	rereadInterval = 20 * time.Second
	orderInterval  = 200 * time.Millisecond
	// roundTimeout covers one pause and one run.
	roundTimeout = 2 * time.Minute
)

var errAwaitsCertificate = errors.New("the node waits for a certificate")

// RunAndRecord calls [Run] and [Record]. A new node that lacks only its first certificate has not failed, so it waits
// for an operator's [Order].
//
// extend asks the service manager for more time, and reports whether it could. Without more time, nothing waits.
func RunAndRecord(ctx context.Context, o Options, extend func(time.Duration) bool) (*node.Identity, error) {
	// Later runs belong to a reload or a reset, or follow a failure, and their callers need the result.
	isFirstRun := !exists(o.Root, check.ConfigureErrorPath) && !exists(o.Root, node.IdentityPath)
	isNew := !exists(o.Root, NodeIDPath)
	deadline := time.Now().Add(FirstCertificateWait)
	for {
		id, err := Run(ctx, o)
		Record(o, err)
		waits := isNew && isFirstRun && lacksOnlyCertificate(err) && time.Now().Before(deadline)
		if !waits || !extend(roundTimeout) {
			return id, err
		}
		message, hint := hints.Line(err), hints.Of(err)
		o.Log.InfoContext(ctx, message, "hint", hint)
		awaitOrder(ctx, o.Root)
		if ctx.Err() != nil {
			return nil, err
		}
	}
}

func awaitOrder(ctx context.Context, root string) {
	for range wait.Every(orderInterval).For(rereadInterval).Attempts(ctx) {
		if exists(root, orderPath) {
			return
		}
	}
}

// lacksOnlyCertificate is like errors.Is, but false if another error was joined.
func lacksOnlyCertificate(err error) bool {
	switch wrapper := err.(type) {
	case interface{ Unwrap() error }:
		return lacksOnlyCertificate(wrapper.Unwrap())
	case interface{ Unwrap() []error }:
		causes := wrapper.Unwrap()
		return len(causes) == 1 && lacksOnlyCertificate(causes[0])
	}
	return errors.Is(err, errAwaitsCertificate)
}
