package mistakes

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

// command is a command line of imagebuild node, which the operator confirms.
type command struct {
	verb    verb
	session *nodeclient.Session
	node    string // --node; empty: --all
	keep    string // --keep
	file    []byte // --node-config
	forget  bool   // --from-source
	bad     bool   // the image does not work
	// reading is how long the operator takes to confirm a plan.
	reading time.Duration
	// progress gets each sentence of a node, and asking is called just before a node is asked to restart.
	progress func(address string)
	asking   func()
}

// run does what the command does, and returns an error if its exit status is not 0.
func (s *scene) run(ctx context.Context, c command) ([]nodeops.Change, error) {
	s.logf("$ %s --node %q --keep %q", c.verb, c.node, c.keep)
	r := nodeops.Runner{Wait: patience, Pace: time.Second, Progress: func(n *nodeclient.Node, sentence string) {
		s.logf("  %s: %s", n.Address, sentence)
		if c.progress != nil {
			c.progress(n.Address)
		}
	}}
	changes, err := s.execute(ctx, r, c)
	for _, change := range changes {
		s.logf("  %s: %s, %s", change.Node.Address, change.Result.Condition, change.Result.Summary)
		err = errors.Join(err, change.Err)
	}
	s.logf("  %s has ended with the error %v", c.verb, err)
	return changes, err
}

func (s *scene) execute(ctx context.Context, r nodeops.Runner, c command) ([]nodeops.Change, error) {
	nodes, err := c.selected(ctx)
	if err != nil {
		return nil, err
	}
	switch c.verb {
	case recovers:
		return s.recover(ctx, r, c, nodes)
	case resets:
		return s.reset(ctx, r, c, nodes[0])
	case reloads:
		return r.Reload(ctx, nodes, nodeops.Reload{Content: c.file, Forget: c.forget})
	case upgrades:
		return s.Upgrade(ctx, r, nodes, !c.bad)
	case reboots:
		return r.InTurn(ctx, nodes, nodeops.Turn{Operation: operator.Reboot})
	}
	return r.InTurn(ctx, nodes, nodeops.Turn{Operation: operator.Restart, Parameters: func(p messages.StopParameters) any {
		if c.asking != nil {
			c.asking()
		}
		return p
	}})
}

func (c command) selected(ctx context.Context) ([]*nodeclient.Node, error) {
	if c.node != "" {
		return c.session.Nodes(c.node)
	}
	return c.session.Including(ctx, nil)
}

func (s *scene) recover(ctx context.Context, r nodeops.Runner, c command, nodes []*nodeclient.Node) ([]nodeops.Change, error) {
	all, err := c.session.Including(ctx, nodes)
	if err != nil {
		return nil, err
	}
	wish := nodeops.Request{Action: messages.SetPeers, Keep: c.keep, Recoveries: c.session.Recoveries()}
	if c.node != "" {
		wish.Only = []string{nodes[0].Address}
	}
	plan, err := nodeops.NewPlan(nodeops.SurveyAll(ctx, all, messages.SurveyParameters{Raft: true}), wish)
	if err != nil {
		return nil, err
	}
	s.logf("  %q\n  %q", plan.Steps(), plan.Warnings)
	namesCost := func(warning string) bool { return strings.Contains(warning, "log entries") }
	if c.keep != "" && slices.ContainsFunc(plan.Warnings, namesCost) {
		s.requireOnlyWritesOf(s.machineAt(c.keep))
	}
	time.Sleep(c.reading)
	return r.Recover(ctx, plan), nil
}

func (s *scene) reset(ctx context.Context, r nodeops.Runner, c command, n *nodeclient.Node) ([]nodeops.Change, error) {
	m := nodeops.SurveyAll(ctx, []*nodeclient.Node{n}, messages.SurveyParameters{})[0]
	if m.Err != nil {
		return nil, m.Err
	}
	if err := nodeops.CheckReset(ctx, c.session, m); err != nil {
		return nil, err
	}
	time.Sleep(c.reading)
	return []nodeops.Change{r.Reset(ctx, m, messages.ResetParameters{})}, nil
}
