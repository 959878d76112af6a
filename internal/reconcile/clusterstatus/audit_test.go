package clusterstatus

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

func TestAuditLogOfADestroyedClusterGoesNowhere(t *testing.T) {
	for state, want := range map[State]string{Serving: "goes to prod/backups", Destroyed: "is kept in prod/backups"} {
		r := Report{State: state, Audit: backups.AuditState{Kept: true, Place: "prod/backups"}}
		if got := r.describeAudit(); got != want {
			t.Errorf("%s: got %q", state, got)
		}
	}
}

func TestAuditLogHasNoAllClearWhileEntriesMayBeMissing(t *testing.T) {
	lost := auditfetch.Absence{Node: "prod-1", After: time.Date(2027, 1, 5, 10, 0, 0, 0, time.UTC)}
	for want, state := range map[string]backups.AuditState{
		"goes to s3; no gap was found": {},
		"the entries after 2027-01-05T10:00:00Z may be LOST with prod-1; goes to s3": {Lost: []auditfetch.Absence{lost}},
		"lacks the latest entries of prod-2; goes to s3":                             {Unasked: []string{"prod-2"}},
		"NOT CHECKED for gaps; goes to s3":                                           {Unlisted: true},
	} {
		state.Kept = true
		state.Checked = !state.Unlisted
		state.Place = "s3"
		if got := (&Report{State: Serving, Audit: state}).describeAudit(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
