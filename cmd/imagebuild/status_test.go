package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/incloud"
	"github.com/strongroom/strongroom/internal/deploy/road/overview"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var _ overview.Applier = (*incloud.Site)(nil)

func TestStatusExitsWithZeroOnlyIfAllIsWell(t *testing.T) {
	must.NoError(t, overviewVerdict(&overview.Report{State: overview.Serving}))
	for state, want := range map[overview.State]int{overview.Serving: 2, overview.Sealed: 3, overview.Silent: 3, overview.Absent: 3} {
		err := overviewVerdict(&overview.Report{State: state, Tasks: []road.Task{{Text: "Act."}}})
		if verdict, ok := errors.AsType[*verdictError](err); !ok || verdict.code != want {
			t.Errorf("%s: got %#v, want the status %d", state, err, want)
		}
	}
}

func TestStatusShowsNodesAndTasksWithoutControlCharacters(t *testing.T) {
	active := &operator.NodeStatus{
		Server:  operator.ServerStatus{State: operator.ServerActive, Version: "2.0.4"},
		Verdict: &operator.Verification{Verdict: "pass"}, Image: operator.Image{Version: "\x1b[2J"},
	}
	var printed strings.Builder
	must.NoError(t, printOverview(&printed, &overview.Report{
		Cluster: "prod", State: overview.Serving,
		Nodes: []overview.Node{{Name: "a", Status: active}, {Name: "b"}},
		Tasks: []road.Task{{Text: "\x1b[2J Act.", Commands: []string{"imagebuild up prod"}}},
	}))
	words := strings.Join(strings.Fields(printed.String()), " ")
	for _, want := range []string{"a - active pass 2.0.4", "b - no answer", "Act. imagebuild up prod"} {
		if !strings.Contains(words, want) || strings.Contains(words, "\x1b") {
			t.Errorf("got %q, want %q and no control character", words, want)
		}
	}
}
