package rollout

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// overtaken is a cluster in which something else happens just before the first read of a path.
type overtaken struct {
	*played
	path      string
	meanwhile func()
}

func (c *overtaken) Read(ctx context.Context, path string, out any) error {
	if path == c.path && c.meanwhile != nil {
		c.meanwhile()
		c.meanwhile = nil
	}
	return c.played.Read(ctx, path, out)
}

func TestSizeIsNotTakenFromTheMiddleOfAnotherRollout(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		oneMissing := make(chan struct{})
		first := p.rollout()
		first.Replace = func(_ context.Context, m Member) error {
			p.destroy("replace", m)
			if m.ID == "n1" {
				close(oneMissing)
				time.Sleep(10 * time.Second)
			}
			p.start()
			return nil
		}
		ended := make(chan error, 1)
		go func() { ended <- first.Apply(t.Context()) }()
		<-oneMissing

		second := p.rollout()
		second.Cluster = &overtaken{p, RecordPath, func() { must.NoError(t, <-ended) }}
		err := second.Apply(t.Context())
		if got := strings.Join(p.log, ", "); err != nil || got != allOfThree {
			t.Errorf("%v after %s", err, got)
		}
	})
}

func TestNoMemberIsRemovedIfAnotherWasExchangedBeforeTheLock(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		p.next.Verdict = check.Fail
		r := p.rollout()
		r.Cluster = &overtaken{p, quorum.LockPath, func() {
			p.Change(func() {
				p.Servers = slices.DeleteFunc(p.Servers, func(s quorumtest.Server) bool { return s.ID == "n2" })
			})
			p.start()
		}}
		p.expect(r, "new1 runs the new image and does not pass", "")
	})
}
