package rebind

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Settle finishes an announced change that has happened, ends an announcement that has expired, and writes the status.
func (n Node) Settle(ctx context.Context) error {
	lock, err := n.lock(ctx)
	if err != nil {
		return err
	}
	defer lock.Close()
	return n.settle(ctx)
}

func (n Node) settle(ctx context.Context) error {
	var err error
	if !n.mayFallBack() && !n.awaitsChange() {
		err = n.endAll(ctx)
	}
	return errors.Join(err, n.publish(err))
}

// awaitsChange reports whether all partitions are ready for a change that may still come.
func (n Node) awaitsChange() bool {
	now, err := n.readBoot()
	if err != nil {
		return false
	}
	for _, p := range n.partitions() {
		r := p.readRecord()
		if r == nil || r.Before.Keys != now.Keys || n.Now().After(r.Until) {
			return false
		}
		if slots, err := p.keyslots(); err != nil || len(slots.interim) == 0 {
			return false
		}
	}
	return true
}

func (n Node) endAll(ctx context.Context) error {
	return n.each(func(p partition) error {
		if err := n.end(ctx, p); err != nil {
			return err
		}
		if !p.hasShares || !p.mounted {
			return nil
		}
		return n.DropInterimShares() // They remain if they could not follow, and after an unlock.
	})
}

// end leaves a partition without an announcement.
func (n Node) end(ctx context.Context, p partition) error {
	if !p.mounted {
		return nil
	}
	slots, err := p.keyslots()
	if err != nil {
		return err
	}
	r := p.readRecord()
	switch {
	case r == nil && len(slots.interim) == 0:
		return nil
	case r == nil && len(slots.usual) == 0:
		return errors.New("it has only interim key slots, and no announcement")
	case r == nil:
		n.Say("removing the interim key slots of %s, which has no announcement", p.label)
		return n.wipe(ctx, p, slots.interim...)
	case len(slots.interim) > 0:
		if err := n.bindToPresent(ctx, p, r); err != nil {
			return err
		}
	}
	return p.removeRecord()
}

func (n Node) bindToPresent(ctx context.Context, p partition, r *record) error {
	now, err := n.readBoot()
	if err != nil {
		return err
	}
	hasChanged := now.Keys != r.Before.Keys
	if hasChanged && !r.AnyCode {
		if err := n.checkAuthorities(r, now); err != nil {
			return err
		}
	}
	if hasChanged {
		n.Say("binding %s to the changed firmware", p.label)
		// The old slot goes first, so that the new one gets its token. systemd-cryptsetup gives up after the first token that
		// the TPM accepts, so that must not be the interim one while it is half wiped.
		if err := n.bind(ctx, p, byTPM, r.interimPCRs(), wipeOthers); err != nil {
			return err
		}
	}
	// After a power cut from here on, the next boot does the rest, and no longer relies on the interim slot.
	r.Before = now
	r.Until = time.Time{}
	if err := r.writeTo(p); err != nil {
		return err
	}
	if p.hasShares && !r.AnyCode {
		n.takeSharesAlong(ctx)
	}
	n.Say("ending the announcement for %s", p.label)
	return n.bind(ctx, p, byTPM, usualPCRs, wipeOthers)
}

// checkAuthorities refuses a boot under a stranger's certificate. PCR 4 does not cover signatures, so the stranger could
// sign this very image, have the node bind itself, and then start a program of their own with the same PCR 7.
func (n Node) checkAuthorities(r *record, now boot) error {
	authorities, err := n.authorities(now)
	if err != nil {
		return err
	}
	for _, authority := range authorities {
		if !slices.Contains(r.Authorities, authority) {
			return fmt.Errorf("the machine has booted under an authority that was not announced (%s)", authority)
		}
	}
	return nil
}

// takeSharesAlong never holds up the data, because the key holders can give their shares again.
func (n Node) takeSharesAlong(ctx context.Context, interimPCRs ...string) (follow bool) {
	err := n.RebindShares(ctx, usualPCRs, interimPCRs...)
	if err != nil {
		n.Say("the remembered shares do not follow, so the key holders must run imagebuild unseal --remember: %v", hints.Render(err))
	}
	return err == nil
}
