//go:build slow

package operations

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

func (s *site) holdReturningMembers(t *testing.T) {
	active, standbys := s.roles()
	survivor, dead := standbys[0], []int{active, standbys[1]}
	if _, err := nodeops.NewPlan(s.survey(true)[survivor:survivor+1], nodeops.Request{Action: messages.SetPeers}); err == nil {
		t.Fatal("a recovery was planned while a node is active")
	}
	for _, i := range dead {
		eventually.Succeeds(s.t, "the agent has marked the member", world.Patience, func() error {
			return map[bool]error{false: errors.New("not yet")}[strings.Contains(s.machines[i].Journal("--boot", "--unit=hostcheck.service"), "state=ready")]
		})
	}
	s.machines[dead[0]].Kill()
	s.machines[dead[1]].Kill()
	s.recover(nodeops.Request{Action: messages.SetPeers})
	must.NoError(s.t, s.servers[survivor].Read(t.Context(), "strongroom/data/proof", token, nil))
	s.requireError(s.Reset(t.Context(), s.survey(false)[survivor], messages.ResetParameters{}).Err, operator.Refused, "last copy")

	// The recovered node is too busy to answer the first question of the returning members.
	var stall sync.WaitGroup
	stall.Go(func() { s.machines[survivor].Freeze(servertest.Product().Unit, 15*time.Second) })
	for _, i := range dead {
		s.machines[i].Start()
	}
	stall.Wait()
	for _, i := range dead {
		eventually.Succeeds(s.t, "the gate keeps the server down", world.Patience, func() error {
			if !strings.Contains(s.machines[i].Journal("--boot", "--unit=hostcheck-gate.service"), "node-not-held") {
				return errors.New("it does not")
			}
			return s.survey(false)[i].Err
		})
		if s.starts(i) != 1 {
			t.Fatalf("the server of node %d has started again", i)
		}
	}
	before := s.survey(false)
	if plan := s.recover(nodeops.Request{Action: messages.SetPeers}); len(plan.Reset) != 2 {
		t.Fatalf("the plan is %q", plan.Steps())
	}
	s.requireWhole()
	s.requireError(s.Reset(t.Context(), before[dead[0]], messages.ResetParameters{}).Err, operator.WrongNode, "the request is for node")

	must.NoError(s.t, s.Reset(t.Context(), s.survey(false)[survivor], messages.ResetParameters{}).Err)
	s.requireWhole()
	for i, m := range s.survey(true) {
		copies := 1 // The recovery has set the data aside.
		if i == survivor {
			copies = 0
		}
		if m.Result.NodeID == before[i].Result.NodeID || len(m.Result.Raft.Copies) != copies {
			t.Errorf("after its reset the node is %+v", m.Result)
		}
	}
}

// openForOneStart leaves one member. Vault 2.0 is the first that requires a token for generate-root.
func (s *site) openForOneStart(t *testing.T) {
	closed := map[string]int{"vault": http.StatusForbidden, "openbao": http.StatusMethodNotAllowed}[servertest.Product().ID]
	require := func(path string, open bool, notice string) {
		t.Helper()
		eventually.Succeeds(s.t, fmt.Sprint(path, " is open: ", open), world.Patience, func() error {
			err := s.servers[0].Read(t.Context(), path, nil, nil)
			if status := vault.StatusCode(err); open && err != nil || !open && status != closed {
				return fmt.Errorf("got %v", err)
			}
			if got := s.survey(false)[0].Result.Notices; open != slices.ContainsFunc(got, func(n string) bool { return strings.Contains(n, notice) }) {
				return fmt.Errorf("the notices are %q", got)
			}
			return nil
		})
	}
	require("sys/generate-root/attempt", false, "generate-root")
	must.NoError(s.t, s.turn(s.admin, operator.Recover, func(stop messages.StopParameters) any {
		return messages.RecoverParameters{StopParameters: stop, Action: messages.GenerateRoot}
	}))
	require("sys/generate-root/attempt", true, "generate-root")
	if log := s.machines[0].Journal("--boot", "--unit=hostcheck-gate.service"); !strings.Contains(log, "generate-root-closed") {
		t.Errorf("the gate has not reported the exception:\n%s", log)
	}
	must.NoError(s.t, s.turn(s.admin, operator.Restart, nil))
	require("sys/generate-root/attempt", false, "generate-root")

	s.machines[1].Kill()
	s.machines[2].Kill()
	s.recover(nodeops.Request{Action: messages.RecoveryMode})
	require("sys/generate-recovery-token/attempt", true, "recovery mode")
	must.NoError(s.t, s.turn(s.admin[:1], operator.Restart, nil))
	eventually.Succeeds(s.t, "the server is active again", world.Patience, func() error {
		if own := s.survey(false)[0].Result; own.Condition != cluster.Active || strings.Contains(fmt.Sprint(own.Notices), "recovery mode") {
			return fmt.Errorf("%+v", own)
		}
		return s.servers[0].Read(t.Context(), "strongroom/data/proof", token, nil)
	})
}
