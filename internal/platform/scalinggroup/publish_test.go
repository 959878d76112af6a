package scalinggroup

import (
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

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
