package cluster

import (
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestServerWithKeyHoldersJoinsOnlyAfterARekey(t *testing.T) {
	for path, running := range map[string]object{
		"sys/rekey/init":       {"started": true},
		"sys/rotate/root/init": {"data": object{"started": true}},
	} {
		own, leader, id := pair(t)
		own.answers["sys/seal-status"] = object{"type": "shamir"}
		own.answers["sys/storage/raft/join"] = object{"joined": true}
		own.answers["sys/leader"] = object{"leader_address": leader.url}
		own.after["sys/storage/raft/join"] = func() { own.answers["sys/health"] = fakeHealth(true, false) }
		leader.answers["sys/seal-status"] = object{"type": "shamir"}
		leader.answers[path] = running
		j := joinerOf(t, own, id)

		expectRefusal(t, j.Once(t.Context()), ByJoin, false, "during a rekey")
		if own.count("sys/storage/raft/join") > 0 {
			t.Errorf("the server has asked to join while %s shows a rekey", path)
		}

		leader.answer(path, object{"started": false})
		must.NoError(t, j.Once(t.Context()))
	}
}
