package nodeops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Member is a node with its survey, or with the reason why it has none.
type Member = nodeclient.Outcome[messages.Survey]

// Change is what an operation has done to one node, or the reason why it has failed.
type Change = nodeclient.Outcome[messages.Outcome]

// Runner runs operations.
type Runner struct {
	Progress func(n *nodeclient.Node, sentence string)
	Wait     time.Duration // for a node to serve again, which may need its key holders
	Pace     time.Duration // the least pause between two surveys of that node
	// Directory is the cluster's directory, quoted for the commands that hints name. It may be empty.
	Directory string

	brief bool // see [Runner.briefly]
}

// NewRunner returns a runner for real nodes, which passes each line of its progress to print. Calls may overlap.
func NewRunner(timeout time.Duration, print func(string)) Runner {
	progress := func(n *nodeclient.Node, sentence string) { print(n.Address + ": " + page.Printable(sentence)) }
	return Runner{Progress: progress, Wait: timeout, Pace: 250 * time.Millisecond}
}

// command completes a command line of a hint with the cluster and a node.
func (r Runner) command(line string, n *nodeclient.Node) string {
	return strings.TrimSpace(line+" "+r.Directory) + " --node " + n.Address
}

// SurveyAll asks all nodes at once. A node that is known by two addresses is returned once.
func SurveyAll(ctx context.Context, nodes []*nodeclient.Node, p messages.SurveyParameters) []Member {
	seen := map[operator.Node]bool{}
	return slices.DeleteFunc(surveyEach(ctx, nodes, p), func(m Member) bool {
		twice := m.Err == nil && seen[m.Result.Node]
		seen[m.Result.Node] = true
		return twice
	})
}

func surveyEach(ctx context.Context, nodes []*nodeclient.Node, p messages.SurveyParameters) []Member {
	return nodeclient.Each(ctx, nodes, func(ctx context.Context, n *nodeclient.Node) (messages.Survey, error) {
		return nodeclient.Call[messages.Survey](ctx, n, operator.Survey, p, nodeclient.Options{})
	})
}

// oneCluster returns the members that have answered, and an error if there are none or their clusters differ.
func oneCluster(members []Member) (answered []Member, err error) {
	var failures []error
	name := ""
	for _, m := range members {
		switch {
		case m.Err != nil:
			failures = append(failures, fmt.Errorf("%s: %w", m.Node.Address, m.Err))
			continue
		case name == "":
			name = m.Result.Cluster
		case m.Result.Cluster != "" && m.Result.Cluster != name:
			return nil, hints.With(fmt.Errorf("the nodes belong to the clusters %q and %q", name, m.Result.Cluster),
				"select only the nodes of one cluster")
		}
		answered = append(answered, m)
	}
	if len(answered) == 0 {
		return nil, errors.Join(append(failures, errors.New("no node has answered"))...)
	}
	return answered, nil
}

func nodesOf(members []Member) (nodes []*nodeclient.Node) {
	for _, m := range members {
		nodes = append(nodes, m.Node)
	}
	return nodes
}

// where returns the elements that match.
func where[T any](all []T, matches func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(element T) bool { return !matches(element) })
}

// first returns the first member that matches.
func first(members []Member, matches func(Member) bool) (m Member, found bool) {
	i := slices.IndexFunc(members, matches)
	if i < 0 {
		return Member{}, false
	}
	return members[i], true
}

func isNode(id string) func(Member) bool { return func(m Member) bool { return m.Result.NodeID == id } }

func isAt(address string) func(Member) bool {
	return func(m Member) bool { return m.Node.Address == address }
}

// answerOf returns the survey of a node, if it is among the members and has answered.
func answerOf(members []Member, n *nodeclient.Node) (s messages.Survey, answered bool) {
	m, answered := first(members, func(m Member) bool { return m.Node == n && m.Err == nil })
	return m.Result, answered
}

// eachOf calls change for all nodes at once. The changes are in the order of the nodes.
func eachOf[R any](ctx context.Context, nodes []nodeclient.Outcome[R], change func(context.Context, nodeclient.Outcome[R]) Change) []Change {
	changes := make([]Change, len(nodes))
	var running sync.WaitGroup
	for i, n := range nodes {
		running.Go(func() { changes[i] = change(ctx, n) })
	}
	running.Wait()
	return changes
}

// ask requests an operation of the boot that was surveyed.
func (r Runner) ask(ctx context.Context, m Member, operation string, parameters any) Change {
	o := nodeclient.Options{Expect: m.Result.Node, Progress: func(sentence string) { r.Progress(m.Node, sentence) }}
	result, err := nodeclient.Call[messages.Outcome](ctx, m.Node, operation, parameters, o)
	return Change{Node: m.Node, Result: result, Err: err}
}

// await surveys a node until it is as wanted. It returns the last survey.
func (r Runner) await(ctx context.Context, n *nodeclient.Node, wanted func(messages.Survey) bool) (messages.Survey, error) {
	var s messages.Survey
	var unanswered error
	var rest nodeclient.Rest
	var restTill time.Time
	err := r.until(ctx, n, func() error {
		if err := wait.Sleep(ctx, time.Until(restTill)); err != nil {
			return err
		}
		began := time.Now()
		wasSilent := unanswered != nil
		s, unanswered = nodeclient.Call[messages.Survey](ctx, n, operator.Survey, nil, nodeclient.Options{})
		if unanswered == nil && !wasSilent { // Otherwise the time may have gone into connecting, which costs the node nothing.
			restTill = time.Now().Add(rest.After(time.Since(began)))
		}
		if unanswered == nil && wanted(s) {
			return nil
		}
		return errors.New(describe(s, unanswered))
	})
	if err != nil && ctx.Err() == nil {
		err = errors.Join(err, unanswered)
	}
	return s, err
}

// describe says in a few words what a survey has shown.
func describe(s messages.Survey, err error) string {
	switch {
	case err != nil:
		return "the node does not answer"
	case s.Slots != nil && s.Slots.OnTrial(s.Slots.Running):
		return "the new image is on trial, and is not permanent yet"
	case s.Condition == cluster.AwaitsKeys:
		return "the server is sealed, and its key holders must unseal it with imagebuild unseal"
	}
	return "the server is " + string(s.Condition)
}

// until calls look until it returns nil. Any other result says what is missing, and is shown as the progress of n.
func (r Runner) until(ctx context.Context, n *nodeclient.Node, look func() error) error {
	said := ""
	end := time.Now().Add(r.Wait)
	for range wait.Every(r.Pace).Attempts(ctx) {
		missing := look()
		switch {
		case missing == nil:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case time.Now().After(end):
			return hints.With(fmt.Errorf("after %s, %w", r.Wait, missing), r.waitHint(n))
		case hints.Render(missing) != said:
			said = hints.Render(missing)
			r.Progress(n, "waiting: "+said)
		}
	}
	return ctx.Err()
}

func (r Runner) waitHint(n *nodeclient.Node) string {
	status := r.command("imagebuild node status", n)
	if r.brief {
		return status + " shows why"
	}
	return status + " shows more; --timeout waits longer"
}
