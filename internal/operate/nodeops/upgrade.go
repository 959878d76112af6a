package nodeops

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Upgrade is an upgrade in place.
type Upgrade struct {
	Image slotwriter.Parts
	slotwriter.Insist
	RiskQuorum bool
	DryRun     bool // only ask the nodes whether they accept the image
	StageOnly  bool // reboot no node
}

// Upgrade stages the image if all nodes accept it, and starts it on one node after the other if all have staged it.
func (r Runner) Upgrade(ctx context.Context, nodes []*nodeclient.Node, u Upgrade) ([]Change, error) {
	members := SurveyAll(ctx, nodes, messages.SurveyParameters{})
	if _, err := oneCluster(members); err != nil {
		return nil, err
	}
	nodes = nodesOf(members)
	onAll := func(step func(context.Context, Member, Upgrade) Change) (changes []Change, failed bool) {
		changes = eachOf(ctx, members, func(ctx context.Context, m Member) Change { return step(ctx, m, u) })
		return changes, slices.ContainsFunc(changes, func(c Change) bool { return c.Err != nil })
	}
	if changes, failed := onAll(r.Check); failed || u.DryRun {
		return changes, nil
	}
	if changes, failed := onAll(r.Stage); failed || u.StageOnly {
		return changes, nil
	}
	return r.Activate(ctx, nodes, u)
}

// Activate reboots one node after the other into the staged image, and stops at the first that falls back.
func (r Runner) Activate(ctx context.Context, nodes []*nodeclient.Node, u Upgrade) ([]Change, error) {
	return r.InTurn(ctx, nodes, Turn{RiskQuorum: u.RiskQuorum, Change: func(ctx context.Context, v NodeStep) Change {
		p := messages.UpgradeParameters{StopParameters: v.Stop, RootHash: u.Image.RootHash, OlderServer: u.OlderServer}
		return r.trial(ctx, v.Member, p, backAfterUpgrade(v, p.RootHash))
	}})
}

// backAfterUpgrade returns the conditions of the server in which an upgrade may go on. If an earlier run has
// rebooted the node, nobody knows how well the server was before.
func backAfterUpgrade(v NodeStep, rootHash string) func(cluster.Condition) bool {
	rebootedEarlier := runsImage(v.Result, rootHash)
	othersAtRisk := slices.ContainsFunc(v.All, func(other Member) bool {
		return other.Result.Condition.Serves() && !runsImage(other.Result, rootHash)
	})
	switch {
	case rebootedEarlier && othersAtRisk: // No server that works gets an image whose server does not.
		return cluster.Condition.Serves
	case rebootedEarlier && undecided(v.Result, rootHash): // The server is down only because of the trial.
		return func(c cluster.Condition) bool { return !starting(c) }
	}
	return v.asBefore
}

// Forget has the nodes forget the images that have failed on them.
func (r Runner) Forget(ctx context.Context, nodes []*nodeclient.Node) []Change {
	return nodeclient.Each(ctx, nodes, func(ctx context.Context, n *nodeclient.Node) (messages.Outcome, error) {
		c := r.ask(ctx, Member{Node: n}, operator.Upgrade, messages.UpgradeParameters{Forget: true})
		return c.Result, c.Err
	})
}

// undecided reports whether an image is or may be on trial. The API answers before /var is mounted, and the node then
// shows neither its id nor its record of upgrades.
func undecided(s messages.Survey, rootHash string) bool {
	if s.Slots == nil || s.Slots.OnTrial(rootHash) {
		return true
	}
	return s.NodeID == operator.NoNodeID && s.Slots.Staged == nil && s.Slots.Failed == nil && s.Slots.NewestServer == ""
}

// trial reboots a node into its staged image, unless an earlier run has, and waits for the outcome. back reports
// whether the server is as well as it was before. The surveys are also the requests that a node on trial waits for.
func (r Runner) trial(ctx context.Context, m Member, p messages.UpgradeParameters, back func(cluster.Condition) bool) Change {
	before := m.Result
	c := Change{Node: m.Node, Result: messages.Outcome{NodeID: before.NodeID, Condition: before.Condition}}
	switch {
	case !runsImage(before, p.RootHash):
		// If the connection has ended early, the boot id will tell.
		if asked := r.ask(ctx, m, operator.Upgrade, p); asked.Err != nil && !errors.Is(asked.Err, nodeclient.ErrOutcomeUnknown) {
			return asked
		}
	case !undecided(before, p.RootHash) && back(before.Condition):
		c.Result.Summary = "already runs the image"
		return c
	}
	permanent := false
	s, err := r.await(ctx, m.Node, func(s messages.Survey) bool {
		if undecided(s, p.RootHash) {
			return false
		}
		if runsImage(s, p.RootHash) {
			permanent = true
			return back(s.Condition)
		}
		return s.BootID != before.BootID
	})
	switch {
	case err != nil && permanent:
		c.Err = fmt.Errorf("the image is permanent, because its trial has passed, but %w", err)
	case err != nil:
		c.Err = fmt.Errorf("the outcome of the trial is not known yet: %w", err)
	case permanent:
		c.Result = messages.Outcome{NodeID: s.NodeID, Condition: s.Condition, Summary: "upgraded, and permanent"}
	case s.Slots.Failure(p.RootHash) != nil:
		rebootedEarlier := runsImage(before, p.RootHash)
		c.Err = r.fallback(ctx, Member{Node: m.Node, Result: s}, *s.Slots.Failure(p.RootHash), rebootedEarlier)
	default:
		c.Err = hints.With(errors.New("the node has rebooted without starting the trial"), "run the command again")
	}
	return c
}

// fallback returns the error of a failed trial. A node cannot distinguish an interrupted client from an image without a
// network, so a client that has waited for the whole trial reports that. The node then refuses the image.
func (r Runner) fallback(ctx context.Context, m Member, f slotstate.Failure, rebootedEarlier bool) error {
	failure := errors.New(page.Printable(fmt.Sprintf("the node has fallen back from %s: %s", f.Image, f.Reason)))
	if f.Unattended && rebootedEarlier {
		return hints.With(failure, "it runs its previous image; run the command again")
	}
	failure = hints.With(failure, "it runs its previous image; "+r.failedImageRemedy(m.Node))
	if !f.Unattended {
		return failure
	}
	report := func() error { return r.ask(ctx, m, operator.Upgrade, messages.UpgradeParameters{Attended: true}).Err }
	if err := r.briefly().until(ctx, m.Node, report); err != nil {
		return errors.Join(failure, fmt.Errorf("cannot record that, so the next run would try the image again: %w", err))
	}
	return failure
}

func (r Runner) failedImageRemedy(n *nodeclient.Node) string {
	return "fix the new image; if the cause was elsewhere, allow another attempt with " + r.command("imagebuild node forget-images", n)
}
