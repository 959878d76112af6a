package rehearse

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestShortageOfThisComputerLeavesNoResult(t *testing.T) {
	for name, c := range map[string]struct {
		failure, log string
		killed       bool
	}{
		"in the answer": {failure: "write state.bin: no space left on device"},
		"in the log":    {failure: "EOF", log: "[ERROR] storage.raft: disk quota exceeded\n[INFO] sealed"},
		"a kill":        {failure: "EOF", killed: true},
	} {
		r := &run{Options: Options{Now: time.Now}, server: &server{}}
		fmt.Fprint(&r.server.log, c.log)
		r.server.wasKilled.Store(c.killed)
		if result, err := r.result(t.Context(), ofArchive(errors.New(c.failure))); err == nil || !result.At.IsZero() {
			t.Errorf("%s: got %+v, %v", name, result, err)
		}
	}
}

func TestOnlyAFailureWithKeysNeedsKeysToBeCleared(t *testing.T) {
	for _, hasKeys := range []bool{false, true} {
		r := &run{Options: Options{Now: time.Now}, hasKeys: hasKeys}
		failed, _ := r.result(t.Context(), ofArchive(errors.New("refused")))
		sealed := snapshot.Rehearsal{At: time.Now().Add(time.Minute), Sealed: "it got 1 of 2 shares"}

		memory := backupapi.Memory{Root: t.TempDir()}
		must.NoError(t, memory.NoteRun(snapshot.Result{ClusterID: "id", Sinks: []snapshot.SinkResult{{LastRehearsal: failed}, {LastRehearsal: sealed}}}))
		if got := memory.Status(&node.Snapshot{}).Rehearsed; got.Failed != hasKeys || !memory.LastPass().IsZero() {
			t.Errorf("after %+v, the node remembers %+v", failed, got)
		}
	}
}
