package configure

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/source"
)

// trialRun is the part of [Run] in a [Trial]: it chooses the node.hcl to try, refuses what would harm the node, and keeps
// what the return needs.
type trialRun struct {
	*Trial
	copy *previous // nil: the node was not configured when the trial began

	image       node.Image
	product     server.Product
	now         func() time.Time
	kept        keptFile
	revocations revocations
	network     network
}

// try returns the node.hcl of the trial, and notes in the trial what it has found. k is in use instead of the source's
// file, or nil. ignores says that there is an unverified file, which has to outlast the trial.
func (t *trialRun) try(ctx context.Context, e examiner, k *kept, ignores bool) (source.Document, error) {
	tried := e.found
	t.Source = node.Digest(e.found.Content)
	var sent *kept // what the node keeps if the trial is accepted
	switch {
	case t.Sent != nil:
		tried = source.Document{Source: "the node.hcl that was sent", Content: t.Sent}
		if _, apiIsOn := lastOperator(t.root); apiIsOn { // Otherwise no admin can have sent it.
			t.Tags = e.source.tags(t.keptSent())
		}
		if node.Digest(t.Sent) != t.Source {
			sent = new(t.keptSent())
		}
	case k != nil && k.Sent && !t.Forget:
		tried = source.Document{Source: node.KeptConfigPath, Content: k.Content}
		sent = k
	case ignores:
		t.Noted.IfAccepted = append(t.Noted.IfAccepted, node.IgnoredNotice)
	default:
		t.FromSource = true
	}
	t.revocations.hold(ctx, tried.Content)
	t.revocations.release(ctx, t.Previous)
	if hidesRevocations(t.image, tried) {
		t.Noted.IfFailed = append(t.Noted.IfFailed,
			"the new file's operator block cannot be read, so revocations that it adds are not in force")
	}

	// This comes before the previous file is kept, because the next boot is to use a source that has another network.
	if config, invalid := parse(t.image, tried); invalid == nil { // A later step reports what is wrong.
		if err := t.network.checkUnchanged(config.Network); err != nil {
			return tried, err
		}
	}
	if err := t.keepPrevious(e, k); err != nil {
		return tried, err
	}
	if err := t.checkTried(tried); err != nil {
		return tried, err
	}
	if sent != nil {
		return tried, t.checkLasts(e, *sent)
	}
	return tried, nil
}

// keepPrevious makes the previous node.hcl that of the next boot, or warns that it cannot. k is the file that is kept
// already, or nil.
func (t *trialRun) keepPrevious(e examiner, k *kept) error {
	if !t.differsFromPrevious(e.found) {
		return nil
	}
	if k == nil {
		k = &kept{Content: t.Previous, Instead: t.Source, Voucher: t.Terms.Vouchers[configsig.Previous]}
		if err := t.kept.keep(k); err != nil {
			return err
		}
	}
	if why := e.atNextBoot(*k); why != nil {
		t.Noted.IfFailed = append(t.Noted.IfFailed,
			"correct the source's node.hcl before the next boot, which would not use the previous file: "+reasonOf(why))
	}
	return nil
}

// noteUsed records which of the differing credentials the node.hcl of the trial refers to.
func (t *trialRun) noteUsed(tried source.Document) {
	config, invalid := parse(t.image, tried)
	if invalid != nil {
		return // A later step reports what is wrong.
	}
	isUnused := func(name string) bool { return !refersTo(config, name) }
	t.Used = slices.DeleteFunc(slices.Clone(t.Differing), isUnused)
	if l := config.ClientListener; l != nil && l.ACME == nil {
		t.Checked = l.Credentials()
	}
}
