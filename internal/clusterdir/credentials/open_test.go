package credentials

import (
	"errors"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestBrokenDirectoryWithoutARecordUsesTheAddressesOfTheContext(t *testing.T) {
	a := newTeam(t, usualKeys()).as("carol")
	must.Get(a.Connect(prod, clusterdir.Location{Nodes: []string{"127.0.0.2"}}))
	broken := locator{broken: errors.New("a mistake in the inventory")}
	r := &clusterdir.Run{Access: a, Provider: broken, Say: func(sentence string) { t.Log(sentence) }}
	location, err := remembered(r, broken.broken)
	if err != nil || !slices.Equal(location.Nodes, []string{"127.0.0.2:9811"}) {
		t.Errorf("got %v, %v", location.Nodes, err)
	}
}
