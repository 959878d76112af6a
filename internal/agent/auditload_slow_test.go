//go:build slow

package agent

import (
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// Beyond 5,000 tokens the load does not depend on their number.
func TestAgentsOfALargeClusterCauseLittleAuditLog(t *testing.T) {
	c := newAuditedCluster(t, 5, 5500)
	outcomes := c.run(time.Hour)
	if !slices.Contains(outcomes, control.Fail) || slices.Contains(outcomes, control.Pass) {
		t.Errorf("the cluster has a root token, and its nodes report %s", outcomes)
	}
	if n := c.grown(); n >= 1e6 {
		t.Errorf("%d bytes of audit log in an hour", n)
	}
}
