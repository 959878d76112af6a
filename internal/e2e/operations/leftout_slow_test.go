//go:build slow

package operations

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// The members that were left out return first, and a firewall of the site keeps them from the recovered node's agent.
func TestASecondClusterCannotOverwriteTheRecoveredNode(t *testing.T) {
	s := newSite(t, servertest.Variable())
	if s == nil {
		return
	}
	const recovered, afterRecovery = 0, "strongroom/data/after"
	leftOut := []int{1, 2}
	value := map[string]any{"data": map[string]string{"a": "b"}}
	for _, i := range leftOut {
		s.machines[i].Kill()
	}
	s.recover(nodeops.Request{Action: messages.SetPeers})
	s.Write(s.servers[recovered], token, afterRecovery, value)
	s.machines[recovered].Kill()

	for _, i := range leftOut {
		s.machines[i].Start()
	}
	// Their longer log and later term would win against the recovered node.
	for n := range 20 {
		s.Write(s.servers[leftOut[0]], token, fmt.Sprint("strongroom/data/second-", n), value)
	}
	s.Write(s.servers[leftOut[0]], token, "sys/step-down", nil)
	for _, i := range leftOut {
		s.Drop(fmt.Sprint("node-", i+1), "tcp sport 9810")
	}
	s.machines[recovered].Start()
	read := func() error { return s.servers[recovered].Read(t.Context(), afterRecovery, token, nil) }
	eventually.Succeeds(t, "the recovered node serves its own data", world.Patience, read)
	time.Sleep(15 * time.Second) // The other leader tries to reach it meanwhile.
	must.NoError(t, read())

	for _, i := range leftOut {
		s.Drop(fmt.Sprint("node-", i+1), "")
	}
	eventually.True(t, "the second cluster has stopped", world.Patience, func() bool {
		now := s.survey(false)
		return !slices.ContainsFunc(leftOut, func(i int) bool { return !now[i].Result.Held || now[i].Result.Condition != cluster.Down })
	})
	_, err := nodeops.NewPlan(s.survey(true), nodeops.Request{Action: messages.SetPeers})
	if err == nil || !strings.Contains(err.Error(), "of its log entries") {
		t.Fatalf("got %v, want a refusal that counts the writes of the second cluster", err)
	}
	s.recover(nodeops.Request{Action: messages.SetPeers, Keep: s.admin[recovered].Address})
	s.requireWhole()
	must.NoError(t, read())
}
