package reconcile

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// vanished is a site of which no node can be found.
type vanished struct{ threeNodes }

func (vanished) Locate(context.Context, *clusterdir.Run) (clusterdir.Location, error) {
	return clusterdir.Location{}, nil
}

func TestCAOfANewClusterDoesNotCountAsSignedWhileNoNodeAnswers(t *testing.T) {
	u := newUp(t, "alice")
	u.Provider = vanished{}
	requireError(t, u.signAfterStartStep().Do(t.Context()), "no node serves")
}
