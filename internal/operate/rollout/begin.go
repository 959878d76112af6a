package rollout

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// begin waits until no other rollout is running, decides the intended size of the cluster, and records it.
func (r *run) begin(ctx context.Context) error { return r.poll(ctx, r.Timeout, r.tryToBegin) }

// tryToBegin looks at the members after it has read the record, and before it writes it. The write fails if another rollout
// has run in between, so the size never comes from the middle of that one.
func (r *run) tryToBegin(ctx context.Context) (waitsFor string, _ error) {
	key := &r.record.key
	unread := key.Read(ctx)
	earlier := key.Value
	isOwn := earlier.Runner == r.name // The response to the last attempt was lost.
	isHeld := earlier.Runner != "" && !isOwn && !key.HasExpired(quorum.DefaultExpiry)
	if unread == nil && isHeld {
		return earlier.Runner + " is running, or has just been interrupted", nil
	}
	c, err := getClusterExcept(ctx, r.Cluster, r.Target.Foreign)
	if err != nil {
		return hints.Render(err), nil
	}
	if unread != nil {
		return r.beginWithoutRecord(c, unread)
	}
	if !isOwn {
		r.continues = earlier.Size > 0
	}
	p := r.plan(c, earlier)
	p.Adoption, err = r.adoptionOf(ctx, c, p.Adoption)
	if err != nil {
		return waitIfUnanswered(err)
	}
	if err := key.Write(ctx, p); err != nil {
		return r.beginWithoutRecord(c, err)
	}
	r.record.now = key.Value
	r.record.stored = true
	return "", nil
}

// beginWithoutRecord follows a failed request for the record. It begins only if the token has no access to that.
func (r *run) beginWithoutRecord(c Cluster, failure error) (waitsFor string, _ error) {
	if !quorum.NoAccess(failure) {
		return hints.Render(failure), nil
	}
	if r.Adopt {
		return "", hints.With(fmt.Errorf("members without an agent cannot be replaced without a record: %w", failure),
			"create the engine strongroom/ and the policy strongroom-rollout with imagebuild roles install")
	}
	r.Print(fmt.Sprintf("warning: %v; another run will not know the intended size (see imagebuild help rollout-by-hand)", hints.Render(failure)))
	if r.Size == 0 && len(c.Members)%2 == 0 {
		// Without a record this is the only trace of a run that has lost a member.
		return "", hints.With(errors.New(members(len(c.Members))+", an even number: an earlier rollout may have removed one"), "pass the intended number with imagebuild rollout --size")
	}
	r.record.now = r.plan(c, progress{})
	return "", nil
}

// waitIfUnanswered turns an error into a reason to wait, if a request may succeed later.
func waitIfUnanswered(err error) (waitsFor string, _ error) {
	if errors.As(err, new(unanswered)) {
		return hints.Render(err), nil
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
		r.Print("warning: " + hints.Render(err))
	}
}

func members(n int) string { return fmt.Sprintf("the cluster has %d members", n) }
