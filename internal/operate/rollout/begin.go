package rollout

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// begin waits until no other rollout is running, decides the intended size of the cluster, and records it.
func (r *run) begin(ctx context.Context) error {
	key := &r.record.key
	return r.until(ctx, func(ctx context.Context, c Cluster) (string, error) {
		err := key.Read(ctx)
		if err == nil {
			if other := key.Value.Runner; other != "" && other != r.name && time.Since(key.Since()) < quorum.DefaultExpiry {
				return other + " is running, or has just been interrupted", nil
			}
			r.continues = r.continues || key.Value.Size > 0 && key.Value.Runner != r.name
			p := r.plan(c, key.Value)
			if p.Adoption, err = r.adoptionOf(ctx, c, p.Adoption); err != nil {
				return waitIfUnanswered(err)
			}
			err = key.Write(ctx, p)
		}
		switch {
		case err == nil:
			r.record.now, r.record.stored = key.Value, true
			return "", nil
		case !quorum.NoAccess(err):
			return err.Error(), nil
		case r.Adopt:
			return "", hints.With(fmt.Errorf("members without an agent cannot be replaced without a record: %w", err),
				"create the engine strongroom/ and the policy strongroom-rollout with imagebuild roles install")
		}
		r.Print(fmt.Sprintf("warning: %v; another run will not know the intended size unless it has --size (docs/guides/upgrades.md)", err))
		if r.Size == 0 && len(c.Members)%2 == 0 {
			// Without a record this is the only trace of a run that has lost a member.
			return "", hints.With(errors.New(members(len(c.Members))+", an even number: an earlier rollout may have removed one"), "pass the intended number with --size")
		}
		r.record.now = r.plan(c, progress{})
		return "", nil
	})
}

// waitIfUnanswered turns an error into a reason to wait, if a request may succeed later.
func waitIfUnanswered(err error) (waitsFor string, _ error) {
	if errors.As(err, new(unanswered)) {
		return err.Error(), nil
	}
	return "", err
}

// plan returns the progress at the beginning of this run, after what an earlier one has left.
func (r *run) plan(c Cluster, p progress) progress {
	p.Runner = r.name
	if r.Add == nil {
		p.Spares = 0 // Replace starts a machine for each that it destroys, so they stay
	}
	p.Size = max(p.Size, len(c.Members)-p.Spares)
	if r.Size > 0 {
		p.Size = r.Size
	}
	switch {
	case !r.All:
		p.Old = nil
	case len(p.Old) == 0:
		p.Old = c.IDs()
	}
	return p
}

// end lets the next rollout begin at once. The progress is kept only if there is something to continue.
func (r *run) end(ctx context.Context, finished bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*requestTimeout)
	defer cancel()
	err := r.record.update(ctx, func(p *progress) {
		if p.Runner = ""; finished || !r.changed && !r.continues {
			*p = progress{}
		}
	})
	if err != nil {
		r.Print("warning: " + err.Error())
	}
}

func members(n int) string { return fmt.Sprintf("the cluster has %d members", n) }
