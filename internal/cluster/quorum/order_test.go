package quorum

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// overtaken is a cluster in which something else happens just before the lock is read.
type overtaken struct {
	API
	meanwhile func()
}

func (c overtaken) Read(ctx context.Context, path string, out any) error {
	if path == LockPath {
		c.meanwhile()
	}
	return c.API.Read(ctx, path, out)
}

func TestLockOfAMemberThatHasJustJoinedIsNotFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := quorumtest.New(three...)
		late := departure(c, "b")
		late.API = overtaken{c, sync.OnceFunc(func() {
			c.Servers = append(c.Servers, quorumtest.Server{ID: "d"})
			must.NoError(t, departure(c, "d").Run(t.Context(), nothing))
		})}
		if err := late.Run(t.Context(), nothing); !errors.As(err, new(LockedError)) {
			t.Errorf("got %v while d holds the lock", err)
		}
	})
}
