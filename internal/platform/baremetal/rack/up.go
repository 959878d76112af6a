package rack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/node/install"
)

// Up does what [Rack.Plan] shows, and returns when each machine is a verified member or has failed. The error names
// each machine that has failed.
func (r *Rack) Up(ctx context.Context, selection Selection) error {
	machines, done, err := r.observe(ctx, selection.Names)
	if err != nil {
		return err
	}
	defer done()
	decisions := decideAll(ctx, machines, selection.Restart)
	callers := installing(machines, decisions)
	assets, err := r.prepare(ctx, callers)
	if err != nil {
		return err
	}
	defer assets.close()
	var s *server // nil if no machine needs it
	if assets != nil {
		if s, err = r.serve(assets, callers); err != nil {
			return err
		}
		defer s.close()
	}
	for _, m := range callers {
		if !m.bootstrapsUnasked() {
			s.installations.Add(1)
		}
	}
	turns := make(chan struct{}, r.Limits.Parallel)
	err = each(machines, func(m *machine) error {
		err := m.up(ctx, s, turns, decisions[m])
		m.verified = err == nil
		if err != nil && ctx.Err() == nil && len(machines) > 1 {
			m.say("failed: " + hints.Line(err))
		}
		return err
	})
	if ctx.Err() != nil {
		return hints.With(ctx.Err(), "run the command again to continue")
	}
	if err != nil && len(machines) > 1 {
		failed := len(err.(interface{ Unwrap() []error }).Unwrap())
		err = fmt.Errorf("%d of %d machines failed:\n%w", failed, len(machines), err)
	}
	members := slices.DeleteFunc(slices.Clone(machines), func(m *machine) bool { return !m.verified })
	err = errors.Join(err, r.keepIntermediate(ctx, members))
	isNewFounder := func(m *machine) bool { return m.Config.Bootstrap != nil && decisions[m].action != Nothing }
	if i := slices.IndexFunc(members, isNewFounder); i >= 0 && !r.HandsOver {
		members[i].adviseHolders()
	}
	return err
}

func (m *machine) up(ctx context.Context, s *server, turns chan struct{}, d decision) error {
	if d.action == Blocked {
		return d.err
	}
	for _, notice := range m.notices() {
		m.say("notice: " + notice)
	}
	if m.bmcErr != nil {
		m.say("notice: " + hints.Render(m.bmcErr))
	}
	var w *installWindow
	var err error
	switch d.action {
	case Nothing:
		m.say(d.detail)
		return m.noteNode(m.node)
	case Wait:
		m.say(d.detail)
	case PowerOn:
		m.say("powering on, to boot from its disk")
		err = m.powerOnFromDisk(ctx)
	case Install:
		defer s.dismiss(m)
		w, err = s.inOrder(ctx, m, turns, s.install)
	case Resume:
		defer s.dismiss(m)
		m.say(d.detail)
		w, err = s.inOrder(ctx, m, turns, s.resume)
	}
	if err != nil {
		return err
	}
	return m.follow(ctx, s, w, "")
}

// installation is [server.install] or [server.resume]. Its window is nil if the machine has turned out to run a node.
type installation func(ctx context.Context, m *machine, turns chan struct{}) (*installWindow, error)

// inOrder lets a machine that would initialise a cluster without asking the others go last. If the records are lost,
// only the others' disks can show that the cluster exists.
func (s *server) inOrder(ctx context.Context, m *machine, turns chan struct{}, run installation) (*installWindow, error) {
	if !m.bootstrapsUnasked() {
		defer s.installations.Done()
		return run(ctx, m, turns)
	}
	m.say("its join block does not list all machines, so it is installed after the others")
	s.installations.Wait()
	return run(ctx, m, turns)
}

// install boots the installer when it is the machine's turn. A machine without a BMC starts whenever somebody starts
// it.
func (s *server) install(ctx context.Context, m *machine, turns chan struct{}) (*installWindow, error) {
	if m.bmc != nil {
		if !take(ctx, turns) {
			return nil, ctx.Err()
		}
		defer func() { <-turns }()
	}
	w := heldWindow(m, install.Assignment{Install: true})
	if err := s.examine(ctx, w); err != nil {
		return w, err
	}
	return s.installIfFit(ctx, w)
}

// examine boots the installer, and returns when it has reported the disk. The window has no finding if the machine has
// started a node instead.
func (s *server) examine(ctx context.Context, w *installWindow) error {
	defer s.endAlone(w)
	cuts := w.bmc != nil && !w.off()
	if cuts && w.unvouched() {
		if err := s.beginAlone(ctx, w); err != nil {
			return err
		}
	}
	if cuts {
		if err := s.rehearse(ctx, w); err != nil {
			return err
		}
	}
	// The turn may have been long in coming, and somebody may have started the machine meanwhile.
	n, err := w.ask(ctx)
	if n != nil {
		return nil
	}
	if cuts && !silent(err) {
		return fmt.Errorf("it is left on, because it may have become a node: %w", err)
	}
	if err := s.planFirstBoot(ctx, w); err != nil {
		return err
	}
	if err := w.cutPower(ctx, context.Background()); err != nil {
		return err
	}
	return s.boot(ctx, w)
}

// unvouched reports whether no node lists the members. All silent machines may then be members.
func (m *machine) unvouched() bool { return len(m.members) == 0 }

// beginAlone lets unvouched machines restart one at a time, and only as long as their disks are empty.
func (s *server) beginAlone(ctx context.Context, w *installWindow) error {
	if !take(ctx, s.restarts) {
		return ctx.Err()
	}
	if bad := s.badRestart; bad != "" {
		<-s.restarts
		return hints.With(fmt.Errorf("it is left on, because the restart of %s has not found an empty disk, and this "+
			"machine may be a node too", bad), "check that this computer can reach "+w.Address)
	}
	w.trial.alone = true
	return nil
}

// endAlone passes the turn on, if the machine has it.
func (s *server) endAlone(w *installWindow) {
	if !w.trial.alone {
		return
	}
	if empty := w.finding != nil && !w.finding.Node; !empty {
		s.badRestart = w.Name
	}
	w.trial.alone = false
	<-s.restarts
}

// installIfFit lets a held installer go on, unless its disk is another machine's or would start a second cluster.
func (s *server) installIfFit(ctx context.Context, w *installWindow) (*installWindow, error) {
	if w.finding == nil {
		return w, nil
	}
	err := w.checkDiskToBoot(*w.finding)
	if getsSecrets := !w.finding.Node && !w.record.hasSecrets(); err == nil && getsSecrets {
		err = w.checkBootstrap((*machine).mayHaveData)
	}
	if err != nil {
		return w, errors.Join(err, s.withdraw(ctx, w))
	}
	return s.carryOut(ctx, w)
}

// mayHaveData is mayBeMember with what this run has learned about the machine, after its installation has ended.
func (m *machine) mayHaveData() bool {
	if m.mayBeMember() {
		return true
	}
	// A selected machine that is not a node and has not received its secrets has failed, or has a node on its disk.
	now, err := readRecord(m.recordPath)
	knownEmpty := err == nil && now.Installer != ""
	return m.selected && m.node == nil && !knownEmpty
}

// resume serves the installer that an earlier run has started. A machine that has its secrets may be booting from its
// disk, so only one without them is started again.
func (s *server) resume(ctx context.Context, m *machine, turns chan struct{}) (*installWindow, error) {
	w := heldWindow(m, install.Assignment{Install: true})
	w.armed = true
	s.expect(w)
	patience := s.rack.Limits.Grace
	if m.record.hasSecrets() {
		patience = s.rack.Limits.Wait
	}
	err := s.await(ctx, w, patience)
	if err == nil {
		return s.installIfFit(ctx, w)
	}
	if !errors.Is(err, errNoCall) || m.record.hasSecrets() {
		return w, err
	}
	s.dismiss(m)
	if err := m.checkRestart(); err != nil {
		return w, fmt.Errorf("%w, and it is not started again: %w", errNoCall, err)
	}
	return s.install(ctx, m, turns)
}

// take puts a value into a channel that limits some work. It reports false if the context has ended first.
func take(ctx context.Context, places chan struct{}) bool {
	select {
	case places <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// follow shows the node's progress until it is a verified member. A node may wait for others to be installed, so its
// time runs only while no installer makes progress. s and w may be nil. A node with the id former does not count.
func (m *machine) follow(ctx context.Context, s *server, w *installWindow, former string) error {
	var alarm chan error
	if w != nil {
		alarm = w.alarm
	}
	limits := m.rack.Limits
	for since := time.Now(); ; {
		n, waiting := m.ask(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case silent(waiting):
			m.say("waiting for the node to answer at " + m.Address)
			waiting = hints.With(waiting, "read the machine's console, and check the network from this computer")
		case m.rack.HandsOver && w == nil && refusesClient(waiting): // The caller finds out why.
			return nil
		case waiting != nil:
			m.say("cannot ask the node yet: " + hints.Render(waiting))
		case former != "" && n.NodeID == former:
			waiting = hints.With(fmt.Errorf("the old node still answers at %s", m.Address), "switch its machine off")
			m.say(hints.Render(waiting))
		case m.checkNode(n) != nil:
			return m.checkNode(n)
		default:
			if err := m.noteNode(n); err != nil {
				return err
			}
			if m.rack.HandsOver && !m.lacksCertificate(n) && len(alarm) == 0 {
				m.say("the node has started")
				return nil
			}
			lacks := m.lacks(n)
			// After the call of a second installer, the ticket may be in the wrong hands.
			if m.signedHere() && m.lacksCertificate(n) && len(alarm) == 0 {
				lacks = m.tryToCertify(ctx, n)
			}
			if lacks == "" && len(alarm) == 0 {
				m.say("it is a verified member")
				return nil
			}
			if lacks != "" {
				m.say(lacks)
			}
			waiting = hints.With(errors.New(page.Printable(lacks)), "imagebuild node logs --node "+m.Address+" shows more")
		}
		if time.Since(since) > limits.Wait && s.quietFor() > limits.Wait {
			return fmt.Errorf("it is not a verified member after %s: %w", limits.Wait, waiting)
		}
		select {
		case err := <-alarm:
			return err
		case <-ctx.Done():
		case <-time.After(limits.Pace):
		}
	}
}

// quietFor returns the time since an installer has last made progress. s may be nil.
func (s *server) quietFor() time.Duration {
	if s == nil {
		return time.Since(time.Time{})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.heard)
}

func refusesClient(err error) bool {
	return err != nil && operator.ErrorOf(err).Code == operator.Unauthenticated
}
