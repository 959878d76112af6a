package removal

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestHealthyMemberMayFollowADeadOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := quorumtest.New("a", "b", "c", "d")
		cluster.Server("c").Dies = time.Now().Add(-30 * time.Second)
		r := Removal{API: cluster, Keep: 2, Pace: time.Second, Timeout: time.Minute, Say: func(string) {}}
		must.NoError(t, r.CheckAll(t.Context(), []func(quorum.Member) bool{
			func(m quorum.Member) bool { return m.ID == "c" },
			func(m quorum.Member) bool { return m.ID == "d" },
		}))
	})
}
