//go:build slow

package operations

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func TestPoweredOffNodeRetiresOnlyIfTheClusterCanLoseIt(t *testing.T) {
	s := newSite(t, servertest.Variable(), func(s *site) {
		s.credentials = map[string][]byte{node.CredentialConfig: []byte(config + "retire \"shutdown\" {}\n")}
	})
	if s == nil {
		return
	}
	powerOff := func(i int, messages ...string) {
		s.machines[i].Run("systemctl poweroff --no-block")
		for _, message := range messages {
			eventually.True(t, "hostcheck leave prints "+message, world.Patience, func() bool {
				return strings.Contains(s.machines[i].Journal("--unit=hostcheck-leave.service"), message)
			})
		}
	}
	active, standbys := s.roles()

	powerOff(active, "stepped down; the active node is", "removed the peer", "marked the data partition as retired")
	eventually.True(t, "two voters remain", world.Patience, func() bool {
		state, err := s.servers[standbys[0]].AutopilotState(t.Context(), token)
		return err == nil && len(state.Servers) == 2 && len(state.Voters) == 2
	})
	must.NoError(t, s.servers[standbys[0]].Read(t.Context(), "strongroom/data/proof", token, nil))

	powerOff(standbys[0], "this node stays a member: the cluster cannot lose ")
}
