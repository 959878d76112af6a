//go:build slow

package lab

import (
	"regexp"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

var bakeStep = regexp.MustCompile(`\[1/\d+\] Done in (\w+)\.`)

// BenchmarkFirstUp compares the first up of three containers with the work that no lab could avoid.
func BenchmarkFirstUp(b *testing.B) {
	plain := benchtest.Time(func() { formPlainCluster(b) })
	u := newUser(b, emptyDisk(b), "--platform container")
	var shown string
	took := benchtest.Time(func() { shown = u.types(up, "serves with 3 of 3 nodes") })
	bake := must.Get(time.ParseDuration(bakeStep.FindStringSubmatch(shown)[1]))
	benchtest.Report(b, benchtest.Row{What: "the first `up` of three containers", Took: took,
		Peer: "its bake, and three plain servers becoming voters", PeerTook: bake + plain, Goal: 1.5})
}

func formPlainCluster(b *testing.B) {
	first := servertest.Start(b, servertest.Program(b), &servertest.Config{NodeID: "1"})
	key := first.Activate(b)
	for _, id := range []string{"2", "3"} {
		next := servertest.Start(b, servertest.Program(b), &servertest.Config{NodeID: id})
		next.Call(b, "POST", "sys/storage/raft/join", map[string]string{"leader_api_addr": first.URL}, nil)
		next.Call(b, "POST", "sys/unseal", map[string]string{"key": key}, nil)
	}
	eventually.True(b, "all are voters", 5*time.Minute, func() bool {
		var state struct{ Data struct{ Voters []string } }
		first.Call(b, "GET", "sys/storage/raft/autopilot/state", nil, &state)
		return len(state.Data.Voters) == 3
	})
}
