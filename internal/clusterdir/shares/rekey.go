package shares

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// rekeyReasons says in sentences how the present shares differ from the directory.
func (s *State) rekeyReasons() []string {
	all := s.present()
	if s.hasOnlyAdoptedShares(all) {
		return []string{"The key shares are from before the move, so nothing shows that they are right. " +
			"A holder who has not typed theirs yet approves with: " + s.dir.Command("rekey approve", "--share", "-")}
	}
	var reasons, owners []string
	for _, h := range s.roster.Holders {
		owners = append(owners, all.ownerName(h))
		switch condition, _ := s.examine(all, h); condition {
		case notIssued:
			reasons = append(reasons, h.Name+" has no key share.")
		case typed:
			reasons = append(reasons, "The key share of "+h.Name+" was typed, so nothing shows that it is right.")
		case stranded:
			reasons = append(reasons, fmt.Sprintf("The key share of %s is encrypted to an earlier key. If %[1]s still has that key, %s is enough.", h.Name, s.moveCommand()))
		}
	}
	present := all.roster()
	for _, name := range present.Names() {
		if !slices.Contains(owners, name) {
			reasons = append(reasons, name+" is no longer a holder, and still has a valid key share.")
		}
	}
	bothAreKnown := s.roster.Threshold > 0 && present.Threshold > 0
	if bothAreKnown && s.roster.Threshold != present.Threshold {
		reasons = append(reasons, fmt.Sprintf("The threshold of the key shares is %d, and %s says %d.", present.Threshold, clusterdir.ThresholdFile, s.roster.Threshold))
	}
	if s.wasRekeyUndone() {
		reasons = append(reasons, "The cluster requires older key shares than those of the last rekey, "+
			"because that rekey was not finished or an earlier backup was restored.")
	}
	return reasons
}

// wasRekeyUndone reports whether enough holders have proven their shares of a rekey that the cluster's data lacks.
func (s *State) wasRekeyUndone() bool {
	present := s.present()
	if s.Required.Digest == "" || len(present) == 0 {
		return false
	}
	later := set(s.known.accepted()).where(func(c keyshares.Copy) bool {
		isOfAnotherRekey := c.Ceremony != "" && c.Ceremony != s.Required.Rekey
		return isOfAnotherRekey && c.Made.After(present[0].Made)
	})
	for _, c := range later {
		proven := later.where(func(other keyshares.Copy) bool { return other.InSetOf(c.Envelope) && !other.Proven.IsZero() })
		if len(proven) > 0 && proven.countOwners() >= c.Threshold {
			return true
		}
	}
	return false
}

func (s *State) moveCommand() string { return s.dir.Command("shares move", "--from", "OLD-KEY-FILE") }

// approvalTask names those who can take part in the running stage, which may need a holder who is leaving.
func (s *State) approvalTask() clusterdir.Task {
	running := s.runningRekey()
	holders := s.roster.Names()
	action := "prove their new key shares"
	if running.Stage != string(keyshares.Proving) {
		action = "approve it"
		if present := s.present().roster().Names(); len(present) > 0 {
			holders = present
		}
	}
	text := fmt.Sprintf("A rekey is running. %d more of %s must %s. %s shows who has.",
		running.Required-running.Progress, list(holders), action, s.dir.Command("rekey status"))
	return task(text, s.dir.Command("rekey approve"))
}

func (s *State) rekeyTasks() []clusterdir.Task {
	reasons := s.rekeyReasons()
	if len(reasons) == 0 || s.isRekeying() {
		return nil
	}
	text := "A rekey is due, which an admin starts and the holders approve. " + strings.Join(reasons, " ")
	wanted := s.wanted(0)
	if err := cmp.Or(wanted.Validate(), holder.CheckKeptThreshold(wanted, s.present().roster())); err != nil && wanted.Threshold > 0 {
		text += " First change keys/holders or " + clusterdir.ThresholdFile + ", because " + hints.Line(err) + "."
	}
	return []clusterdir.Task{task(text, s.dir.Command("rekey start"), s.dir.Command("rekey approve"))}
}

// wanted returns the roster of the next rekey. threshold applies if neither the directory nor a share states one.
func (s *State) wanted(threshold int) keyshares.Roster {
	wanted := s.roster
	wanted.Threshold = cmp.Or(wanted.Threshold, s.present().roster().Threshold, threshold)
	return wanted
}

// Complete fills in from the directory what the command line of a ceremony leaves out. It warns of a rekey after which the
// next one would be due.
func (s *State) Complete(wish keyshares.Roster, m *holder.Connection) (keyshares.Roster, error) {
	wanted := s.wanted(m.Seal.Tally.Required)
	defaults := wanted
	if len(wish.Holders) > 0 { // They may name a present holder whom the directory lacks.
		defaults.Holders = slices.Concat(wanted.Holders, m.Present().Holders)
	} else if s.problem != nil {
		return wish, s.problem
	}
	roster, err := holder.Complete(wish, defaults)
	if err != nil || m.Purpose != keyshares.Rekey {
		return roster, err
	}
	if wish.Threshold == 0 {
		present := s.present().roster()
		present.Threshold = cmp.Or(present.Threshold, m.Seal.Tally.Required)
		if err := holder.CheckKeptThreshold(roster, present); err != nil {
			return roster, err
		}
	}
	isOther := func(h keyshares.Holder) bool { return wanted.KeyOf(h.Name) != agekey.Bare(h.Key) }
	otherHolders := len(roster.Holders) != len(wanted.Holders) || slices.ContainsFunc(roster.Holders, isOther)
	otherThreshold := s.roster.Threshold > 0 && s.roster.Threshold != roster.Threshold
	if otherHolders || otherThreshold {
		m.Say("warning: this rekey differs from keys/holders or " + clusterdir.ThresholdFile + ". Change those too, or the next rekey will be due.")
	}
	return roster, nil
}
