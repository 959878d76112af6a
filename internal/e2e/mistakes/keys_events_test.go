package mistakes

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// drawEvent ignores the errors of most commands. What counts is that they do no harm, and that a success is true.
func (s *keyScene) drawEvent() func() {
	if len(s.inCondition(cluster.Active)) == 0 && s.random.IntN(2) == 0 {
		return s.revive
	}
	return pick(s.random,
		pick(s.random, s.runTwice, s.actAtOnce, s.readSlowly),
		pick(s.random, s.runTwice, s.interrupt, s.interrupt),
		pick(s.random, s.useWrongIdentity, s.useForeignShare, s.useOutdatedShare, s.typeWrongShare, s.useWrongContext, s.closeGates, s.fillDisk),
		pick(s.random, s.stepDown, s.cutPower, s.missCeremony, s.resetMember, s.recoverMember, s.runTwice),
	)
}

func (s *keyScene) runTwice() {
	p, what, command := s.nextStep()
	_ = p.does(s.t.Context(), what, command)
	_ = p.does(s.t.Context(), what+" again", command)
}

func (s *keyScene) actAtOnce() {
	var all sync.WaitGroup
	begin := make(chan struct{})
	for range 3 {
		p, what, command := s.nextStep()
		all.Go(func() {
			<-begin
			_ = p.does(s.t.Context(), what+" at once", command)
		})
	}
	close(begin)
	all.Wait()
}

// readSlowly lets others go on, or begin anew, while somebody reads a plan.
func (s *keyScene) readSlowly() {
	p, what, command := s.nextStep()
	if s.random.IntN(3) == 0 {
		what, command = "cancel", person.cancel
	}
	p.reading = func() {
		if s.random.IntN(2) == 0 {
			_ = s.anybody().does(s.t.Context(), "cancel", person.cancel)
		}
		for range 1 + s.random.IntN(3) {
			_ = s.step()
		}
	}
	_ = p.does(s.t.Context(), what+" slowly", command)
}

// interrupt goes on with the ceremony until something happens at one of its points.
func (s *keyScene) interrupt() {
	ctx, pressControlC := context.WithCancel(s.t.Context())
	defer pressControlC()
	kind := pick(s.random, "Ctrl-C", "a crash", "a step-down", "a power cut")
	mishap := func(b *boot) error {
		s.logf("  %s at machine %d", kind, b.number)
		switch {
		case kind == "Ctrl-C":
			pressControlC()
		case kind == "a crash":
			return errors.New("the operation has crashed")
		case kind == "a power cut":
			b.powerOff()
			b.powerOn()
			return errPowerCut
		case b.isLeader():
			b.stepDown()
		}
		return nil
	}
	for left := 1 + s.random.IntN(24); left > 0; left-- {
		p, what, command := s.nextStep()
		p.reading = func() { s.arm(left, mishap) }
		if what == "unseal" || what == "fetch" {
			p.reading()
		}
		_ = p.does(ctx, what, command)
		time.Sleep(time.Second) // The node goes on without its client.
		left = s.arm(0, nil)
	}
	time.Sleep(2 * bootTime)
}

// arm returns how many points were left until the previous mishap.
func (s *keyScene) arm(points int, mishap func(*boot) error) (left int) {
	s.model.change(func() {
		left = s.keys.points
		s.keys.points = points
		s.keys.mishap = mishap
	})
	return left
}

func (s *keyScene) useWrongIdentity() {
	p := s.anybody()
	p.key = must.Get(agekey.Generate())
	_ = p.does(s.t.Context(), "fetch with a wrong identity", person.fetch)
	s.requireRefusal(p, "a wrong identity")
}

func (p person) with(e keyshares.Envelope) person {
	p.given = must.Get(holder.ParseGiven(must.Get(e.Bytes())))
	return p
}

func (s *keyScene) useForeignShare() {
	i := s.random.IntN(len(s.foreign))
	s.requireRefusal(s.people[i].with(s.foreign[i]), "a share of another cluster")
}

// useOutdatedShare also uses the shares of rekeys that were not finished.
func (s *keyScene) useOutdatedShare() {
	p := s.anybody()
	for _, e := range must.Get(p.folder.List()) {
		requiresIt := func(i int) bool {
			set := look(s.model, i, (*machine).requires)
			return set != nil && set.rekey == e.Ceremony
		}
		if e.IsShare() && !slices.ContainsFunc(s.members(), requiresIt) {
			s.requireRefusal(p.with(e), "an outdated share")
		}
	}
}

func (s *keyScene) typeWrongShare() {
	share := newShare()
	s.model.change(func() { s.keys.typed = share })
	p, what, command := s.nextStep()
	p.given = must.Get(holder.ParseGiven([]byte(share)))
	_ = p.does(s.t.Context(), what+" with a mistyped share", command)
}

// useWrongContext leads a holder to the other cluster's machine, which is sealed or has a ceremony of its own.
func (s *keyScene) useWrongContext() {
	p := s.anybody()
	stranger := []nodeclient.Entry{{Address: s.Address(s.stranger())}}
	p.session = s.Session(stranger)
	_ = p.does(s.t.Context(), "start in the other cluster", starting(s.drawRoster()))
	p.session = s.Session(pick(s.random, stranger, append(s.entries(), stranger...)))
	_ = p.does(s.t.Context(), "unseal with a wrong context", person.unseal)
	_ = p.does(s.t.Context(), "approve with a wrong context", person.approve)
	_ = p.does(s.t.Context(), "vet with a wrong context", person.vetWithoutTPM)
}

func (s *keyScene) closeGates() {
	s.model.change(func() { s.keys.gateClosed = true })
	s.requireRefusal(s.anybody(), "closed gates")
	s.model.change(func() { s.keys.gateClosed = false })
}

// fillDisk has a holder act on a computer that cannot save a file.
func (s *keyScene) fillDisk() {
	p, what, command := s.nextStep()
	p.folder = keyshares.Folder(filepath.Join(s.t.TempDir(), "shares"))
	must.NoError(s.t, os.Symlink("missing/shares", string(p.folder)))
	_ = p.does(s.t.Context(), "fetch without room", person.fetch)
	_ = p.does(s.t.Context(), what+" without room", command)
}

func (s *keyScene) stepDown() {
	for _, i := range s.inCondition(cluster.Active) {
		s.logf("machine %d steps down", i)
		s.model.change(s.model.machines[i].stepDown)
	}
	time.Sleep(electionTimeout)
}

func (s *keyScene) cutPower() { s.cutPowerOf(s.random.Perm(s.Voters)[:1+s.random.IntN(s.Voters)]...) }

func (s *keyScene) cutPowerOf(machines ...int) {
	s.power(false, machines...)
	s.power(true, machines...)
	time.Sleep(2 * bootTime)
}

func (s *keyScene) missCeremony() {
	standbys := s.inCondition(cluster.Standby)
	absent := standbys[:len(standbys)/2]
	s.power(false, absent...)
	for range 5 {
		_ = s.step()
	}
	s.cutPowerOf(absent...)
}

func (s *keyScene) resetMember() {
	c := s.commandFor(resets)
	c.node = s.Address(pick(s.random, s.members()...))
	s.runWithHolders(c)
}

// recoverMember rebuilds the cluster from any member, which may have missed a rekey. The others then return.
func (s *keyScene) recoverMember() {
	for _, p := range s.people[:2] { // A recovery cannot finish while the first shares are only on a lost machine.
		_ = p.does(s.t.Context(), "fetch", person.fetch)
	}
	order := s.random.Perm(s.Voters)
	lost := order[1:]
	s.power(false, lost...)
	time.Sleep(2 * electionTimeout)
	s.runWithHolders(s.commandFor(recovers))
	s.cutPowerOf(lost...)
	again := s.commandFor(recovers)
	again.keep = s.Address(order[0])
	s.runWithHolders(again)
}

func (s *keyScene) runWithHolders(c command) {
	ctx, leave := context.WithCancel(s.t.Context())
	var holders sync.WaitGroup
	for _, p := range s.people {
		holders.Go(func() { _ = p.does(ctx, "unseal --wait", person.unsealAndWait) })
	}
	_, _ = s.run(ctx, c)
	time.Sleep(2 * bootTime)
	leave()
	holders.Wait()
	time.Sleep(time.Minute) // The nodes finish the last requests.
}
