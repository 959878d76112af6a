package bootstrap

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestWaitSaysItsReasonAtOnceAndEveryHalfMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said []string
		r := &run{Options: Options{Limits: DefaultLimits, Print: func(line string) { said = append(said, line) }}}
		away := hints.With(errors.New("a member is away"), "start it")
		err := r.until(t.Context(), 75*time.Second, func(context.Context) error { return away })
		if !errors.Is(err, away) || !slices.Equal(said, slices.Repeat([]string{"waiting: a member is away"}, 3)) {
			t.Errorf("error %v, said %q", err, said)
		}
	})
}
