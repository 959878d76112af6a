package bootstrap

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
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

func TestBootstrapOutlastsALateServerAndLateMembersButReportsAFailure(t *testing.T) {
	m := newWorld(t, "vault", "VAULT_BINARY").start(8, "").machine()
	absent := cluster.NewServer("https://"+porttest.Address(t, "127.0.0.1"), "", m.options.Identity.CA, nil)
	unsafe := errors.New("swap is on")
	attempts := 0
	var said []string
	err := Patiently(t.Context(), func(ctx context.Context) error {
		attempts++
		o := m.options
		switch attempts {
		case 1:
			o.Server = absent
			o.Limits.API = o.Limits.Interval
		case 2:
			o.Others = func(context.Context) ([]string, error) { return nil, errors.New("a member is away") }
		default:
			o.Verify = func(context.Context) error { return unsafe }
		}
		return Run(ctx, o)
	}, func(line string) { said = append(said, line) })
	if !errors.Is(err, unsafe) || len(said) != 2 || !strings.Contains(said[1], "hint: start the missing members") {
		t.Errorf("error %v, said %q", err, said)
	}
}
