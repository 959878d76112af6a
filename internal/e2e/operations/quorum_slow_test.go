//go:build slow

package operations

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (s *site) keepQuorum(t *testing.T) {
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
	s.machines[standbys[0]].Start()
}

func (s *site) rememberSnapshots(t *testing.T) {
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
