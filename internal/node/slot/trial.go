package slot

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
)

// The units that end a failed trial have these files as their conditions.
const (
	trialMark    = "/run/hostcheck/slot-on-trial"
	acceptedMark = "/run/hostcheck/slot-accepted"
)

const (
	maxFailures = 32
	maxReason   = 2000
	noReason    = "the trial ended before it could record a reason: the kernel or the initrd failed, " +
		"the machine hung, or it was reset"
)

func (s *step) mark(name string) error {
	return s.write("create "+name, func() error { return os.WriteFile(s.path(name), nil, 0o644) })
}

// Start runs on every boot before the gate. It finds out whether this boot is a trial, or the return from one.
func (n Node) Start(log *slog.Logger, now time.Time) error {
	s, err := n.begin()
	if err != nil {
		return err
	}
	defer s.lock.Close()
	if errors.Is(s.damage, stored.ErrNewer) {
		setAside := func() error { return os.Rename(s.path(slotstate.Path), s.path(slotstate.Path+".newer")) }
		if err := s.write("set "+slotstate.Path+" aside", setAside); err != nil {
			return err
		}
	}
	if s.damage != nil {
		// A permanent image must not stay down for this. Accept refuses a trial, because its record is gone.
		log.Warn("the record of upgrades is damaged, and begins anew", "error", s.damage)
		if err := s.save(); err != nil {
			return err
		}
	}
	own, others, err := s.entries()
	if err != nil {
		return err
	}
	if own.counter != "" {
		log.Info("this image is on trial: the node returns to the other slot unless the gate passes and an operator reaches it")
		return errors.Join(s.mark(trialMark), s.useUp(own)) // Some firmware does not let the loader write.
	}
	if s.state.OnTrial(s.running) {
		log.Info("this image is on trial again, because the node was reset before it had recorded the outcome")
		// With the mark but without the rename, the node would reboot into this image for ever.
		if err := s.useUp(own); err != nil {
			return err
		}
		return s.mark(trialMark)
	}
	return s.noteReturn(log, now, own, others)
}

// useUp leaves the entry of the running trial without a try, so that the next boot starts the other slot. That also
// undoes an Accept that has not written its record, which is safe because the server starts only after that record.
func (s *step) useUp(own entry) error {
	if own.counter == noTry {
		return nil
	}
	name := own.with(noTry).name()
	if _, err := os.Stat(s.file(name)); err == nil { // Replacing it would free blocks that both names may share.
		return fmt.Errorf("%s contains both %s and %s", EntriesDir, own.name(), name)
	}
	return s.rename(own.name(), name)
}

// noteReturn records a trial that has failed, and then removes its entry.
func (s *step) noteReturn(log *slog.Logger, now time.Time, own entry, others []entry) error {
	usedUp := func(e entry) bool { return e.number > own.number && strings.HasPrefix(e.counter, "+0") }
	if t := s.state.Trial; t != nil {
		switch i := slices.IndexFunc(others, func(e entry) bool { return e.of(t.RootHash) }); {
		case i >= 0 && !usedUp(others[i]):
			return nil // It is armed, and somebody has chosen this entry in the loader.
		case i >= 0:
			s.forget(t.RootHash)
			failure := slotstate.Failure{Image: t.Image, Reason: cmp.Or(t.Reason, noReason), Time: now.UTC(), Unattended: t.AwaitsOperator}
			s.state.Failed = append(s.state.Failed[max(0, len(s.state.Failed)+1-maxFailures):], failure)
			s.state.FellBack, s.state.Staged = t.RootHash, nil
		default: // Arm was interrupted.
			if _, err := os.Stat(s.path(StagedPath)); err != nil {
				s.state.Staged = nil
			}
		}
		s.state.Trial = nil
		if err := s.save(); err != nil {
			return err
		}
	}
	if f := s.state.Failure(s.state.FellBack); f != nil {
		log.Warn(fmt.Sprintf("the upgrade to %s has failed, and the node has returned to this image: %s", f.Image, f.Reason))
	}
	return s.removeAll(others, usedUp)
}

// Accept runs between the gate and each start of the server, which must not start if it fails. It makes a trial
// permanent if [Node.AwaitOperator] has seen an operator, and records the version of the server. No server has run in a
// trial, so the way back stays safe until then.
func (n Node) Accept(log *slog.Logger) error {
	return n.change(func(s *step) error {
		server, err := slotstate.ReadServer(s.read)
		if err != nil {
			return err
		}
		if !s.state.Admits(s.running, server) {
			return hints.With(fmt.Errorf("the server %s must not open data that %s has opened", server, s.state.NewestServer),
				"upgrade the node to an image with that server or a newer one")
		}
		own, others, unreadable := s.entries()
		trial := s.state.OnTrial(s.running)
		switch {
		case trial && unreadable != nil:
			return unreadable
		case trial && !s.reached():
			return errNotReached
		case !trial && own.counter != "":
			return errors.New("this image is on trial, but the node has no record of an upgrade to it")
		case own.counter != "":
			if err := s.rename(own.name(), own.with("").name()); err != nil {
				return err
			}
		}
		if trial || s.state.NewestServer != server.String() {
			if trial {
				s.state.Trial, s.state.Staged, s.state.FellBack = nil, nil, ""
			}
			s.state.NewestServer = server.String()
			if err := s.save(); err != nil {
				return err
			}
		}
		if err := s.mark(acceptedMark); err != nil {
			return err
		}
		if trial {
			log.Info("an operator has reached the node: this image is now permanent")
		}
		// The loader prefers this entry, and an older server would be refused, so the old entry only takes space.
		if err := cmp.Or(unreadable, s.removeAll(others, func(e entry) bool { return e.number < own.number })); err != nil {
			log.Warn("the server starts, but the node cannot be upgraded", "error", err)
		}
		return nil
	})
}

// GiveUp records why the running trial has failed. The caller then reboots the node, even if this fails.
func (n Node) GiveUp(log *slog.Logger, reason string) error {
	log.Error("the trial has failed, and the node returns to the other slot: " + reason)
	return n.change(func(s *step) error {
		if !s.state.OnTrial(s.running) {
			return nil
		}
		own, _, err := s.entries()
		if err == nil {
			err = s.useUp(own)
		}
		s.state.Trial.AwaitsOperator = s.awaitsOperator()
		s.state.Trial.Reason = strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "")
		return errors.Join(err, s.save())
	})
}
