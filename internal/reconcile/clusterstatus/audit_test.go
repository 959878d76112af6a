package clusterstatus

import (
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir/backups"
)

func TestAuditLogOfADestroyedClusterGoesNowhere(t *testing.T) {
	for state, want := range map[State]string{Serving: "goes to prod/backups", Destroyed: "is kept in prod/backups"} {
		r := Report{State: state, Audit: backups.AuditState{Kept: true, Place: "prod/backups"}}
		if got := r.describeAudit(); got != want {
			t.Errorf("%s: got %q", state, got)
		}
	}
}
