package converge

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/deploy/road"
)

// vanished is a site of which no node can be found.
type vanished struct{ threeNodes }

func (vanished) Locate(context.Context, *road.Run) (road.Location, error) {
	return road.Location{}, nil
}

func TestCAOfANewClusterDoesNotCountAsSignedWhileNoNodeAnswers(t *testing.T) {
	u := newUp(t, "alice")
	u.Site = vanished{}
	requireError(t, u.signAfterStartStep().Do(t.Context()), "no node serves")
}
