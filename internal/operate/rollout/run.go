package rollout

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// Rollout replaces every node that is outdated by its target.
type Rollout struct {
	Cluster API
	Target  Target
	All     bool // replace every node that is a member when the rollout first begins
	// Adopt also replaces the members that have no agent when the rollout first begins. It requires Add.
	Adopt bool
	// Check is a further test of the new active node, before the last member without an agent is removed; nil: none.
	Check func(context.Context, Member) error
	Size  int // intended number of members; 0: that of an unfinished rollout, or else the current number
	// Replace destroys the machine of a member that was removed from the cluster. Without Add it also starts a new one from the target image.
	// It may return before the new one is up.
	Replace func(context.Context, Member) error
	// Add starts a machine from the target image, so that the cluster gets this many members. If it is set, each new node joins before an old one
	// is removed.
	Add func(ctx context.Context, members int) error
	// Audit saves the audit logs of the machines that Replace destroys. It is nil without access to the operator's API.
	Audit AuditSaver
	// InPlace gives the members the target image instead of replacing them. It excludes All, Adopt, Replace and Add.
	InPlace  Slots
	Timeout  time.Duration // timeout of each wait: for the cluster to be healthy, and for the new node to join and pass
	Settle   time.Duration // how long a new node may fail verification while its server is starting
	Interval time.Duration // interval between two queries of the cluster
	Print    func(string)  // called with each step, for people
	// OtherSize tells the user how to change Size, such as "pass another size".
	OtherSize string
}

// New returns a rollout with the intervals for a real cluster. The caller sets InPlace, or calls [Rollout.ReplaceWith].
func New(cluster API, target Target, timeout time.Duration, print func(string)) *Rollout {
	return &Rollout{
		Cluster: cluster, Target: target, Timeout: timeout, Print: print,
		Interval: 2 * time.Second,  // as autopilot's
		Settle:   90 * time.Second, // until a server has opened its ports and locked its memory
	}
}

// run is the state of one call of Apply.
type run struct {
	Rollout
	name       string // in the lock and the record
	record     record
	removal    quorum.Removal
	continues  bool   // an earlier run has left a record
	changed    bool   // this run has asked for a change of the cluster or of a machine
	removing   string // id of the last member whose removal this run has requested
	savedAudit string // id of the last member that has passed [AuditSaver.Save]
	stepDowns  int
	fits       bool     // the target has been compared with the cluster's needs since the last step
	proven     bool     // a new node has served as the active node
	warned     bool     // this run has printed a [Target.ConfigWarning]
	sawBusy    bool     // a node was still running the operation of an earlier run
	staged     []string // ids of the members on which this run has staged the image
}

// Apply replaces one node after the other, and stops at the first new one that does not pass. After an error or an interruption another call
// continues, and removes no healthy member while the cluster has less than its intended size.
func (o *Rollout) Apply(ctx context.Context) error {
	if o.Adopt && o.Add == nil {
		return errors.New("members without an agent can be replaced only if new nodes are added first")
	}
	r := &run{Rollout: *o, name: "rollout " + strings.ToLower(rand.Text()[:8])}
	r.record.key = quorum.Key[progress]{API: r.Cluster, Name: "the record", Path: RecordPath, Pace: r.Interval / 4}
	r.removal = quorum.Removal{API: r.Cluster, By: r.name, Expiry: quorum.DefaultExpiry, Pace: r.Interval / 4, Log: slog.New(slog.DiscardHandler)}
	r.removal.Warn = r.Print
	removesFirst := r.Add == nil && r.InPlace == nil
	if removesFirst && r.Target.Release == "" {
		r.Print("warning: the image does not say which release its server is; a node with an older one than the cluster cannot join")
	}
	err := r.begin(ctx)
	if err == nil {
		err = r.whileRecorded(ctx)
		r.end(ctx, err == nil)
	}
	if err != nil && !r.changed {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	return err
}

// whileRecorded takes one step after the other, and keeps the record meanwhile.
func (r *run) whileRecorded(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var renewing sync.WaitGroup
	renewing.Go(func() { cancel(r.record.renew(ctx)) })
	defer renewing.Wait()
	defer cancel(nil)

	p := r.record.get()
	r.Size, r.Target.Old = p.Size, p.Old
	if p.Adoption != nil {
		r.Target.Foreign = p.Adoption.Servers
	}
	if r.continues {
		r.Print(fmt.Sprintf("continuing an unfinished rollout: the cluster should have %d members", r.Size))
	}
	for {
		var next step
		err := r.until(ctx, func(ctx context.Context, c Cluster) (waitsFor string, err error) {
			next, waitsFor, err = r.decide(ctx, c)
			return waitsFor, err
		})
		if err != nil || next == nil {
			return err
		}
		r.fits = false
		if err := next(ctx); err != nil {
			return err
		}
	}
}

// step is work that may take longer than one wait.
type step func(context.Context) error

// decide returns the next step, or what to wait for. Without either, the rollout has finished.
func (r *run) decide(ctx context.Context, c Cluster) (next step, waitsFor string, err error) {
	if gone := r.record.get().Removed; gone != nil {
		if _, listed := c.find(gone.ID); !listed && (r.InPlace == nil || len(c.Members) >= r.Size) {
			next, waitsFor = r.decideMachine(ctx, c, *gone)
			return next, waitsFor, nil
		}
	}
	var problems []string // of the members that stay
	for _, m := range c.Members {
		if r.Target.Outdated(m) != "" {
			continue
		}
		if m.AgentError == nil && m.Verdict == check.Fail {
			return nil, "", &failing{m} // no more nodes should get this image
		}
		if p := r.Target.problem(m); p != "" {
			problems = append(problems, p)
		}
	}
	if m, found := r.mayBeOnTrial(c); found {
		return func(ctx context.Context) error { return r.upgrade(ctx, c, m) }, "", nil
	}
	order, surplus := c.Order(r.Target), len(c.Members)-r.Size
	if len(order) > 0 || surplus < 0 {
		err = r.checkTarget(ctx, c, r.Target, r.fits)
		r.fits = err == nil
		if !r.fits {
			waitsFor, err = waitIfUnanswered(err)
			return nil, waitsFor, err
		}
	}
	r.warnOnce(r.Target.ConfigWarning(c))
	switch {
	case surplus < 0 && r.Add == nil:
		return nil, fmt.Sprintf("the cluster has %d of %d members: start the missing machine, or %s", len(c.Members), r.Size, r.OtherSize), nil
	case surplus > 0 && (r.Add == nil || len(order) == 0):
		return nil, fmt.Sprintf("the cluster has %d of %d members: remove the surplus, or %s", len(c.Members), r.Size, r.OtherSize), nil
	case len(order) > 0 && r.InPlace != nil:
		return r.decideInPlace(ctx, c, order, problems)
	case len(order) > 0 && r.Target.Outdated(order[0]) == forDown && r.blind(c):
		return nil, fmt.Sprintf("no agent answers, so %s may be a new node that is still starting: %v", order[0].ID, hints.Render(order[0].AgentError)), nil
	case len(order) > 0 && !order[0].serves() && surplus >= 0:
		// The quorum does not count on this member, so the state of the others is no reason to keep it.
		return r.remove(ctx, c, order[0])
	case len(problems) > 0:
		return nil, strings.Join(problems, "; "), nil
	case len(order) == 0 && surplus == 0 && r.Size > 2 && c.state.Tolerance < 1:
		return nil, fmt.Sprintf("autopilot's failure tolerance is %d", c.state.Tolerance), nil
	case len(order) == 0 && surplus == 0:
		r.Print(r.summary())
		return nil, "", nil
	case r.Add != nil && surplus <= 0:
		return func(ctx context.Context) error { return r.add(ctx, c) }, "", nil
	case len(c.Members) == 1:
		return nil, "", hints.With(fmt.Errorf("%s is the only member: replacing it would destroy the cluster", order[0].ID), "imagebuild rollout --add lets the new node join first")
	}
	for _, m := range order {
		if m.AgentError != nil && !errors.Is(m.AgentError, errNoAgent) {
			return nil, m.problem(), nil // the agent of a new node could not be reached either
		}
	}
	return r.remove(ctx, c, order[0])
}

// blind reports whether this run gets no report from any agent, although it expects some. The silence of one member then
// says nothing about that member.
func (r *run) blind(c Cluster) bool {
	anyReport := slices.ContainsFunc(c.Members, func(m Member) bool { return m.Root != "" })
	return !anyReport && len(r.Target.Foreign) == 0
}

func (r *run) summary() string {
	line := fmt.Sprintf("all %d nodes run %s and pass verification", r.Size, r.Target.Version)
	if !r.changed && len(r.Target.Configs) == 0 && !r.All && r.InPlace == nil {
		line += "; node.hcl was not compared (see imagebuild rollout --node-config, and imagebuild rollout --replace-all)"
	}
	return line
}

// failing is the error of a node with the new image that does not pass.
type failing struct{ Member }

func (f *failing) Error() string {
	return fmt.Sprintf("%s runs the new image and does not pass verification%s", f.ID, because(f.Failed))
}

func describe(m Member) string {
	if errors.Is(m.AgentError, errNoAgent) {
		return "no agent"
	}
	if strings.TrimSpace(m.Image) == "" {
		return "an unknown image"
	}
	return m.Image
}
