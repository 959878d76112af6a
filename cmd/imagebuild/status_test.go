package main

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/clusterstatus"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestStatusExitsWithZeroOnlyIfAllIsWell(t *testing.T) {
	must.NoError(t, overviewVerdict(&clusterstatus.Report{State: clusterstatus.Serving}))
	for state, want := range map[clusterstatus.State]int{clusterstatus.Serving: 2, clusterstatus.Sealed: 3, clusterstatus.Silent: 3, clusterstatus.Absent: 3} {
		err := overviewVerdict(&clusterstatus.Report{State: state, Tasks: []clusterdir.Task{{Text: "Act."}}})
		if verdict, ok := errors.AsType[*verdictError](err); !ok || verdict.code != want {
			t.Errorf("%s: got %#v, want the status %d", state, err, want)
		}
	}
}

func TestBlockedConnectionIsShownAndLeavesTheExitCode(t *testing.T) {
	r := &clusterstatus.Report{State: clusterstatus.Serving, Blocked: &clusterstatus.Blocked{
		Destinations: []clusterstatus.Destination{{Entry: "10.4.0.7:636", Names: []string{"\x1b[2J"}}},
		Remedy:       []clusterdir.Task{{Text: "Write:", Commands: []string{`egress = ["10.4.0.7:636"]`}}},
	}}
	var printed strings.Builder
	must.NoError(t, errors.Join(printOverview(printingTo(&printed), r), overviewVerdict(r)))
	_, section, _ := strings.Cut(printed.String(), "Blocked connections:")
	if !strings.Contains(section, ` egress = ["10.4.0.7:636"]`+"\n") || strings.Contains(section, "\x1b") {
		t.Errorf("got %q", printed.String())
	}
}

func TestStatusShowsNodesAndTasksWithoutControlCharacters(t *testing.T) {
	active := &operator.NodeStatus{
		Server:  operator.ServerStatus{State: operator.ServerActive, Version: "2.0.4"},
		Verdict: &operator.Verification{Verdict: "pass"}, Image: operator.Image{Version: "\x1b[2J"},
	}
	var printed strings.Builder
	must.NoError(t, printOverview(printingTo(&printed), &clusterstatus.Report{
		Cluster: "prod", State: clusterstatus.Serving,
		Nodes: []clusterstatus.Node{{Name: "a", Status: active}, {Name: "b"}},
		Tasks: []clusterdir.Task{{Text: "\x1b[2J Act.", Commands: []string{"imagebuild up prod"}}},
	}))
	words := strings.Join(strings.Fields(printed.String()), " ")
	for _, want := range []string{"a - active pass 2.0.4", "b - no answer", "Act. imagebuild up prod"} {
		if !strings.Contains(words, want) || strings.Contains(words, "\x1b") {
			t.Errorf("got %q, want %q and no control character", words, want)
		}
	}
}

func printingTo(w io.Writer) *cobra.Command {
	c := &cobra.Command{}
	c.SetOut(w)
	return c
}
