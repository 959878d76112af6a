package reconcile

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestClusterIsAskedOnceMoreOnlyIfItsAnswersHaveGaps(t *testing.T) {
	withoutList := viewOf("active", "standby", "standby")
	withoutList.Nodes[0].Status.Members.Current = false
	withLateServer := viewOf("active", "standby", "unknown")
	withLateServer.Nodes[2].Status.Problems = []string{"server: timed out"}

	for name, tt := range map[string]struct {
		view  clusterdir.View
		looks int
	}{
		"a healthy cluster":     {viewOf("active", "standby", "standby"), 1},
		"a dead machine":        {viewOf("active", "standby", silent), 1},
		"a sealed cluster":      {viewOf("sealed", "sealed", "sealed"), 1},
		"no list of members":    {withoutList, 2},
		"a server that is late": {withLateServer, 2},
	} {
		looks := 0
		must.Get(comparison.Observe(t.Context(), func(context.Context) (clusterdir.View, error) {
			looks++
			return tt.view, nil
		}))
		if looks != tt.looks {
			t.Errorf("%s: got %d looks, want %d", name, looks, tt.looks)
		}
	}
}
