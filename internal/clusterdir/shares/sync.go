package shares

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// unwritten returns the copies whose envelopes or proofs the directory needs.
func (s *State) unwritten() set {
	accepted := s.known.accepted()
	var lacking set
	for _, e := range s.known {
		isAccepted := slices.ContainsFunc(accepted, func(c keyshares.Copy) bool { return c.Fingerprint == e.Fingerprint })
		isThere := slices.ContainsFunc(s.written, func(w keyshares.Copy) bool { return isUpToDate(w.Proof, e.Copy) })
		if (isAccepted || e.source == onNode) && !isThere {
			lacking = append(lacking, e.Copy)
		}
	}
	return lacking
}

// Write puts the envelopes and proofs into the directory, and reports whether it has lacked any.
func (k *Keeper) Write() (changed bool, _ error) {
	lacking := k.unwritten()
	for _, c := range lacking {
		if err := storeOf(k.dir).Put(c); err != nil {
			return false, err
		}
		k.written = append(k.written, c)
	}
	return len(lacking) > 0, nil
}

// obsolete returns the outstanding shares that a rekey has replaced, and whose key no holder has any more.
func (s *State) obsolete() []holder.PendingShare {
	if s.Required.Digest == "" || s.isRekeying() || s.view.Tear().Exists() || s.problem != nil {
		return nil
	}
	var all []holder.PendingShare
	for _, n := range s.view.Nodes {
		for _, o := range n.Status.Shares.Outstanding {
			e := s.known.find(o.ID)
			if e == nil || e.Ceremony == s.Required.Rekey {
				continue
			}
			canBeFetched := slices.ContainsFunc(s.roster.Holders, func(h keyshares.Holder) bool { return e.IsFor(h.Key) })
			if !canBeFetched {
				all = append(all, holder.PendingShare{Envelope: e.Envelope, At: n.Node})
			}
		}
	}
	return all
}

// SyncTitle describes what [Keeper.Sync] would do as the title of a step, or returns "".
func (k *Keeper) SyncTitle() string {
	var owners, places []string
	add := func(place string, lacking set) {
		for _, c := range lacking {
			owners = append(owners, c.Owner())
			places = append(places, place)
		}
	}
	for _, n := range k.view.Nodes {
		add(n.Name, k.lackedBy(n))
	}
	var sentences []string
	if hasRole(k.run, operator.Admin) {
		add(Dir, k.unwritten())
		for _, p := range k.obsolete() {
			sentences = append(sentences, "Stop waiting for "+p.Owner()+" to fetch a key share that a rekey has replaced.")
		}
	}
	if len(owners) > 0 {
		sentences = slices.Insert(sentences, 0, fmt.Sprintf("Copy the encrypted key shares of %s, with the dates of their proofs, to %s.", list(owners), list(places)))
	}
	return strings.Join(sentences, " ")
}

// Sync brings the nodes up to date, and for an admin the directory too. A node that fails must not hold up its own repair.
func (k *Keeper) Sync(ctx context.Context) error {
	k.warn(k.Deposit(ctx))
	if !hasRole(k.run, operator.Admin) {
		return ctx.Err()
	}
	if _, err := k.Write(); err != nil {
		return err
	}
	for _, p := range k.obsolete() {
		_, err := k.holder.Discard(ctx, p)
		k.warn(err)
	}
	return ctx.Err()
}

// RecordProofs deposits the proofs for a command of a holder, which goes on after a failure. It also saves that holder's
// present share on this computer, where a command without the directory looks for it.
func (k *Keeper) RecordProofs(ctx context.Context) {
	k.warn(k.Deposit(ctx))
	for _, c := range k.present().forKey(k.person().Key) {
		_, absent := keyshares.ReadEnvelope(k.holder.Folder.Path(c.Envelope))
		if absent != nil && !c.IsTyped() && k.holder.Opens(c.Envelope) {
			k.warn(k.holder.Save(c.Envelope))
		}
	}
}
