//go:build slow

package operations

import (
	"context"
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
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestSnapshotRestartAndRebootKeepTheQuorum(t *testing.T) {
	s := newSite(t, servertest.Variable())
	if s == nil {
		return
	}
	archives := map[string]bool{}
	for range 3 {
		_, result, err := s.Snapshot(t.Context(), s.operator)
		if must.NoError(s.t, err); !result.Sinks[0].Stored {
			t.Fatalf("no snapshot was stored: %+v", result)
		}
		archives[result.Sinks[0].Archive] = true
	}
	if len(archives) != 3 {
		t.Errorf("three requests have made the backups %v", archives)
	}

	watching, stop := context.WithCancel(t.Context())
	var watcher, operators sync.WaitGroup
	watcher.Go(func() {
		for ; watching.Err() == nil; time.Sleep(50 * time.Millisecond) {
			down := 0
			for _, server := range s.servers {
				if h, err := server.Health(t.Context()); err != nil || h.Sealed {
					down++
				}
			}
			if down > 1 {
				t.Errorf("%d servers are down at once", down)
				return
			}
		}
	})
	_, standbys := s.roles()
	for _, i := range standbys {
		operators.Go(func() {
			if err := s.turn(s.operator[i:i+1], operator.Restart, nil); err != nil || s.starts(i) != 2 {
				t.Errorf("node %d has started %d times: %v", i, s.starts(i), err)
			}
		})
	}
	operators.Wait()
	active, _ := s.roles()
	changes, err := s.InTurn(t.Context(), s.operator, nodeops.Turn{Operation: operator.Reboot})
	if must.NoError(s.t, errorOf(changes, err)); changes[2].Node != s.operator[active] {
		t.Errorf("%s was rebooted last, and %s was the active node", changes[2].Node.Address, host(active))
	}
	stop()
	watcher.Wait()
	s.requireWhole()

	active, standbys = s.roles()
	s.machines[standbys[0]].Kill()
	s.requireError(s.turn(s.operator[active:active+1], operator.Restart, nil), operator.Refused, "no quorum")
	_, err = nodeclient.Call[messages.Outcome](t.Context(), s.operator[active], operator.Restart,
		messages.StopParameters{RiskQuorum: true}, nodeclient.Options{})
	s.requireError(err, operator.Forbidden, "only an admin")
}

func TestSnapshotsAreFetchedAndRememberedThroughAReboot(t *testing.T) {
	s := newSite(t, servertest.Variable())
	if s == nil {
		return
	}
	keeper, result, err := s.Snapshot(t.Context(), s.admin)
	must.NoError(t, err)
	into := snapshot.File{Directory: t.TempDir()}
	m := must.Get(must.Get(backupfetch.OnNodes(t.Context(), s.admin)).Fetch(t.Context(), into.Directory))[0].Manifest
	if m.Archive != result.Sinks[0].Archive || !into.Has(m.Archive) {
		t.Fatalf("fetched %s, want %s", m.Archive, result.Sinks[0].Archive)
	}
	rehearsal := snapshot.Rehearsal{Schema: snapshot.RehearsalSchema, Archive: m.Archive, SHA256: m.Encrypted.SHA256, At: m.Taken}
	must.NoError(t, snapshot.WriteRehearsal(t.Context(), into, rehearsal))
	must.NoError(t, backupfetch.Report(t.Context(), s.admin, into.Directory, m))

	must.NoError(t, s.turn([]*nodeclient.Node{keeper}, operator.Reboot, nil))
	if must.Get(backupfetch.OnNodes(t.Context(), s.admin))[0].Rehearsal == nil {
		t.Error("no result lies beside the backup")
	}
	eventually.Succeeds(t, "the status shows the backups", time.Minute, func() error {
		status, err := nodeclient.Status(t.Context(), keeper)
		isOfBackup := func(e operator.BackupEvent) bool {
			return e.At.Equal(m.Taken) && e.ClusterID == m.ClusterID && !e.Failed
		}
		if b := status.Backups; b == nil || !isOfBackup(b.Taken) || !isOfBackup(b.Fetched) || !isOfBackup(b.Rehearsed) {
			return fmt.Errorf("got %+v, %v", b, err)
		}
		return nil
	})
}

func TestReloadReturnsToTheOldFileIfTheNodeFails(t *testing.T) {
	s := newSite(t, servertest.Variable())
	if s == nil {
		return
	}
	_, standbys := s.roles()
	i := standbys[0]
	reload := func(as []*nodeclient.Node, p messages.ReloadParameters) error {
		return s.turn(as[i:i+1], operator.Reload, func(messages.StopParameters) any { return p })
	}
	file := func(old, new string) messages.ReloadParameters {
		return messages.ReloadParameters{Content: []byte(strings.Replace(config, old, new, 1))}
	}
	require := func(starts, notices int) {
		t.Helper()
		s.requireWhole()
		if got := s.survey(false)[i].Result.Notices; s.starts(i) != starts || len(got) != notices {
			t.Fatalf("the server has started %d times, with the notices %q; want %d and %d", s.starts(i), got, starts, notices)
		}
	}
	must.NoError(s.t, reload(s.operator, messages.ReloadParameters{}))
	s.requireError(reload(s.operator, file("", "")), operator.Forbidden, "only an admin")
	s.requireError(reload(s.admin, file("raft {", "rafts {")), operator.Failed, "has returned to the previous node.hcl")
	require(1, 0)
	must.NoError(s.t, reload(s.admin, file(`monitoring    = [`, `monitoring    = ["10.99.0.2", `)))
	require(1, 1)
	must.NoError(s.t, reload(s.admin, file("multiplier = 3", "multiplier = 4")))
	require(2, 1)
	s.requireError(reload(s.admin, file(`mount_path = "transit/"`, `mount_path = "absent/"`)), operator.Failed, "has returned")
	require(3, 1)
	s.machines[i].Kill()
	s.machines[i].Start()
	require(4, 1)
	must.NoError(s.t, reload(s.operator, messages.ReloadParameters{}))
	require(4, 1)
	must.NoError(s.t, reload(s.admin, messages.ReloadParameters{Forget: true}))
	require(5, 0)
}

func TestMembersThatReturnAfterARecoveryFormNoSecondCluster(t *testing.T) {
	s := newSite(t, servertest.Variable())
	if s == nil {
		return
	}
	active, standbys := s.roles()
	survivor, dead := standbys[0], []int{active, standbys[1]}
	if _, err := nodeops.NewPlan(s.survey(true)[survivor:survivor+1], nodeops.Request{Action: messages.SetPeers}); err == nil {
		t.Fatal("a recovery was planned while a node is active")
	}
	for _, i := range dead {
		eventually.Succeeds(s.t, "the agent has marked the member", world.Patience, func() error {
			return map[bool]error{false: errors.New("not yet")}[strings.Contains(s.machines[i].Journal("--unit=hostcheck.service"), "state=ready")]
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
			if !strings.Contains(s.machines[i].Journal("--unit=hostcheck-gate.service"), "node-not-held") {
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

// Vault 2.0 is the first that requires a token for generate-root.
func TestGenerateRootAndRecoveryModeLastForOneStart(t *testing.T) {
	s := newSite(t, servertest.Variable())
	if s == nil {
		return
	}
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
	if log := s.machines[0].Journal("--unit=hostcheck-gate.service"); !strings.Contains(log, "generate-root-closed") {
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
		if own := s.survey(false)[0].Result; own.Condition != cluster.Active || len(own.Notices) > 0 {
			return fmt.Errorf("%+v", own)
		}
		return s.servers[0].Read(t.Context(), "strongroom/data/proof", token, nil)
	})
}
