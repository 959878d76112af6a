package cluster

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const drawnLineage, clustersLineage = "20270202T000000Z-0000000d", "20270101T000000Z-0000000c"

// activeAgent answers with a status, or is unreachable if that is 0.
type activeAgent struct{ status int }

func (a *activeAgent) RoundTrip(r *http.Request) (*http.Response, error) {
	if a.status == 0 || r.URL.String() != "https://10.0.0.1:9810/lineage" {
		return nil, errors.New("unreachable")
	}
	return &http.Response{StatusCode: a.status, Body: io.NopCloser(strings.NewReader(clustersLineage + "\n"))}, nil
}

func TestStandbyTakesTheLineageOfTheActiveNode(t *testing.T) {
	for status, want := range map[int]lineage.ID{
		http.StatusOK: clustersLineage, http.StatusForbidden: drawnLineage, http.StatusServiceUnavailable: drawnLineage,
	} {
		agent := &activeAgent{}
		j := New(Options{Identity: node.Identity{ClusterAddr: "https://10.0.0.2:8201"}, Local: "https://10.0.0.2:8200", StateDir: t.TempDir(),
			AgentPort: "9810", Transport: agent, Log: slog.New(slog.DiscardHandler)})
		must.NoError(t, lineage.Write(j.StateDir, drawnLineage))
		standby := serverState{leaderCluster: "https://10.0.0.1:8201"}
		j.followActiveLineage(t.Context(), standby)
		agent.status = status
		j.followActiveLineage(t.Context(), standby)
		if got := lineage.Read(j.StateDir); got != want {
			t.Errorf("after the status %d: %q, want %q", status, got, want)
		}
	}
}

func TestUnnamedMemberGetsALineageWithTheDataOfAnotherCluster(t *testing.T) {
	j := New(Options{Identity: node.Identity{NodeID: "a"}, Local: "https://10.0.0.2:8200", StateDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)})
	for _, clusterID := range []string{"", "staging", "staging", "prod"} {
		j.markMember(serverState{clusterID: clusterID})
		if isNamed := lineage.Read(j.StateDir) != lineage.Unnamed; isNamed != (clusterID == "prod") {
			t.Errorf("with the data of %q, the lineage is named: %v", clusterID, isNamed)
		}
	}
}
