package bootstrap

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

func TestUnreachableInstanceIsIgnoredOnlyIfTheStoresWouldRevealACluster(t *testing.T) {
	away := errors.New("https://10.0.0.3:8200 does not respond")
	for name, c := range map[string]struct {
		change func(*run)
		goesOn bool
	}{
		"lock and backups": {func(*run) {}, true},
		"no lock":          {func(r *run) { r.LockStore = nil }, false},
		"no backups":       {func(r *run) { r.Backups = nil }, false},
		"replaces":         {func(r *run) { r.config.Replaces = []string{"c1"} }, false},
		"no minority":      {func(r *run) { r.Others = func(context.Context) ([]string, error) { return nil, away } }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &run{config: &node.Bootstrap{}, Options: Options{
					Limits: DefaultLimits, Print: func(string) {}, LockStore: &memory{}, Backups: []snapshot.Sink{snapshot.File{}},
					Others: func(context.Context) ([]string, error) { return nil, cluster.UnreachableMinorityError{Err: away} },
				}}
				c.change(r)
				first := r.awaitOthers(t.Context())
				again := r.checkOthers(t.Context())
				if (first == nil) != c.goesOn || (again == nil) != c.goesOn {
					t.Errorf("got %v, and then %v", first, again)
				}
			})
		})
	}
}

func TestInstanceThatIsNotAdmittedTakesNoLockAndInitialisesNothing(t *testing.T) {
	v := newWorld(t, "vault", "VAULT_BINARY").start(8, "")
	for _, admissions := range []int{0, 1} {
		m, store := v.machine(), &memory{}
		m.options.Identity.Bootstrap.Here = false
		m.options.LockStore = store
		m.options.Admit = func(context.Context) error {
			admissions--
			if admissions < 0 {
				return errors.New("it is in a warm pool")
			}
			return nil
		}
		err := Run(t.Context(), m.options)
		if _, waits := errors.AsType[awaited](err); !waits || !strings.Contains(hints.Render(err), "warm pool") || store.content != nil {
			t.Errorf("got %v, and the lock %q", err, store.content)
		}
	}
	if own, err := v.server().State(t.Context()); err != nil || own.Initialized {
		t.Errorf("%+v, %v", own, err)
	}
}
