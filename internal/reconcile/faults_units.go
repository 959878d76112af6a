package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// This file shows the error of a unit that fails in a loop once, and ends a wait that such an error makes hopeless.

// variablePart is a word with a digit, such as a time, an address or the id of a request.
var variablePart = regexp.MustCompile(`[\w-]*\d[\w.:-]*`)

// unitError identifies an error on one node, or on any node if node is empty.
type unitError struct{ node, text string }

func errorOf(f clusterdir.Fault) string { return variablePart.ReplaceAllString(f.Problem, "") }

// reportFailingUnit only names the nodes if an earlier one has had the same error.
func (o *observer) reportFailingUnit(f clusterdir.Fault) {
	var further []clusterdir.Node
	for _, n := range f.Nodes {
		if _, repeated := o.reportedFaults.LoadOrStore(unitError{n.Name, errorOf(f)}, true); !repeated {
			further = append(further, n)
		}
	}
	if len(further) == 0 {
		return
	}
	first, wasQuoted := o.reportedFaults.LoadOrStore(unitError{"", errorOf(f)}, f.Nodes[0].Name)
	if wasQuoted {
		o.Say(fmt.Sprintf("On %s, %s fails as it does on %s.", clusterdir.List(further), f.Unit, first))
		return
	}
	o.Say(f.String())
}

// showWait keeps the errors of units out of the status line and out of a log's reminders.
func (o *observer) showWait(faults clusterdir.Diagnosis, reasons []string) {
	var states []progress.State
	for i, line := range faults.Lines() {
		f := faults[i]
		if f.Kind != readiness.FailingUnit {
			states = append(states, progress.State{Reason: line})
			continue
		}
		o.reportFailingUnit(f)
		states = append(states, progress.State{Detail: fmt.Sprintf("%s: waiting for %s", clusterdir.List(f.Nodes), f.Unit)})
	}
	for _, reason := range reasons {
		states = append(states, progress.State{Reason: reason})
	}
	o.Progress.Show(states...)
}

// failurePatience outlasts the time that a cloud takes to grant new machines the use of their seal's key.
const failurePatience = 90 * time.Second

// commonFailure notices that the servers of all nodes keep failing with one error.
type commonFailure struct {
	size  int // of the cluster
	text  string
	since time.Time
}

// check takes each view of a wait. A server may be seen running between two of its failures, so only a cluster that
// serves, or another common error, starts the clock again.
func (c *commonFailure) check(v clusterdir.View, faults clusterdir.Diagnosis) error {
	if v.Serves() {
		c.text = ""
		return nil
	}
	failing := slices.DeleteFunc(slices.Clone(faults), func(f clusterdir.Fault) bool {
		return f.Kind != readiness.FailingUnit || !readiness.IsServerUnit(f.Unit)
	})
	nodes := 0
	for _, f := range failing {
		if errorOf(f) == errorOf(failing[0]) {
			nodes += len(f.Nodes)
		}
	}
	if nodes < max(c.size, len(v.Nodes), 1) {
		return nil
	}
	first := failing[0]
	if c.text != errorOf(first) {
		c.text = errorOf(first)
		c.since = v.Time
	}
	if v.Time.Sub(c.since) < failurePatience {
		return nil
	}
	return hints.With(fmt.Errorf("%s keeps failing on every node in the same way, as shown above", first.Unit),
		"the nodes go on trying; the whole log is shown by "+first.Command)
}

// failureInterval is how often a step that creates machines has their servers looked at.
const failureInterval = 15 * time.Second

// unlessAllFail runs a step in which a platform waits for new nodes, and ends it like a wait if they all fail alike.
func (o *observer) unlessAllFail(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	outage := commonFailure{size: o.Provider.Cluster().Size}
	var failure error
	var background sync.WaitGroup
	background.Go(func() {
		defer cancel()
		for range wait.Every(failureInterval).Delayed().Attempts(ctx) {
			v, err := o.Poll(ctx, time.Now().Add(-failureInterval), 0)
			if err != nil {
				continue
			}
			faults := v.Diagnose(o.Dir)
			for _, f := range faults {
				if f.Kind == readiness.FailingUnit {
					o.reportFailingUnit(f)
				}
			}
			failure = outage.check(v, faults)
			if failure != nil {
				return
			}
		}
	})
	err := step(ctx)
	cancel()
	background.Wait()
	return cmp.Or(failure, err)
}
