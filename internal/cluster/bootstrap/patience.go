package bootstrap

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
)

// awaited is the error of a run whose limit has passed while it waited for its server, the other members or the key
// holders. In a healthy cluster each of them may take any time.
type awaited struct{ error }

func (e awaited) Unwrap() error { return e.error }

// Patiently calls attempt, which ends with [Run], again for as long as it has only been waiting. Each attempt should read
// node.hcl anew, because a change of that file may be what ends the wait.
func Patiently(ctx context.Context, attempt func(context.Context) error, say func(string)) error {
	for {
		err := attempt(ctx)
		_, waits := errors.AsType[awaited](err)
		if !waits || ctx.Err() != nil {
			return err
		}
		reason, hint := hints.Line(err), hints.Of(err)
		say(hints.Text("still waiting: "+page.Printable(reason), hint))
	}
}
