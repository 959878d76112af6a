package scalinggroup

import (
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var _ comparison.Applier = (*Provider)(nil)

func TestDeletedImageIsPublishedBeforeAMachineIsReplaced(t *testing.T) {
	s := newCluster(t, "a1", "b1", "c1")
	s.updateRecord(func(n *record) { n.ImageID = "deleted" })
	s.run.Options.Replace = []string{"c1"}
	if got := summary(s.plan()); !regexp.MustCompile(`^prepare: Publish.*\nprepare: Apply.*\nadd: Take c1`).MatchString(got) {
		t.Errorf("the plan is:\n%s", got)
	}
	if got := must.Get(s.open().Unapplied(t.Context(), s.run)); !strings.Contains(got, "was deleted") {
		t.Errorf("status says %q", got)
	}
}

func TestStatusNamesWhatOnlyTheRecordShowsToBeDue(t *testing.T) {
	for want, change := range map[string]func(*record){
		"":                      func(*record) {},
		"bootstrap is still on": func(n *record) { n.Applied.Bootstrap = true },
		"due for renewal":       func(n *record) { n.Certificate = "" },
	} {
		s := newCluster(t, "a1", "b1", "c1")
		must.NoError(t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
		s.updateRecord(change)
		got := must.Get(s.open().Unapplied(t.Context(), s.run))
		steps := summary(s.plan())
		if !strings.Contains(got, want) || (got == "") != (steps == "") {
			t.Errorf("status says %q, want %q; up plans %q", got, want, steps)
		}
	}
}
