package reconcile

import (
	"context"
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestUsedOptionsLeaveTheNextRoundButNotTheUsersRun(t *testing.T) {
	given := clusterdir.Options{Update: true, Replace: []string{"b"}, ReplaceKey: keys.NextCA, NoBackup: true}
	r := newUp(t, "alice").With(given)
	must.Get(withRun(t.Context(), r, Approval{DryRun: true}, func(u *up, _ context.Context) (struct{}, error) {
		f := u.plannerFor(viewOf("active", "standby", "standby"))
		f.keyChange = keyChange{replacesKeys: true, isRequested: true}
		u.use(u.plan(f).uses)
		if want := (clusterdir.Options{Update: true, Replace: []string{"b"}, NoBackup: true}); !reflect.DeepEqual(u.Options, want) {
			t.Errorf("after the change of keys, the options are %+v", u.Options)
		}
		u.use(u.plan(u.plannerFor(f.view)).uses)
		if want := (clusterdir.Options{NoBackup: true}); !reflect.DeepEqual(u.Options, want) {
			t.Errorf("after the whole plan, the options are %+v", u.Options)
		}
		return struct{}{}, nil
	}))
	if !reflect.DeepEqual(r.Options, given) {
		t.Errorf("the user's options have become %+v", r.Options)
	}
}
