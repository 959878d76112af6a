package listener_test

import (
	"encoding/json"
	"net"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyPollsShareAWorkerAndOutlastItsEnd(t *testing.T) {
	site, n, _ := counting(t)
	admin := site.Client(n, operator.Admin)
	workerOf := func(operation string) net.Conn {
		got := must.Get(nodeclient.Call[string](t.Context(), admin, operation, nil, nodeclient.Options{}))
		if got != operation {
			t.Fatalf("%s has returned %q", operation, got)
		}
		return *n.LastWorker.Load()
	}
	for _, operation := range []string{operator.Status, operator.Survey} {
		var shared net.Conn
		eventually.True(t, "two polls share a worker", patience, func() bool {
			shared = workerOf(operation)
			return workerOf(operation) == shared
		})
		must.NoError(t, shared.Close())
		if workerOf(operation) == shared {
			t.Errorf("%s was answered by a worker that has ended", operation)
		}
	}
	for _, operation := range []string{operator.Shares, operator.Restart} {
		if first := workerOf(operation); workerOf(operation) == first {
			t.Errorf("%s has shared a worker", operation)
		}
	}
}

func TestAWorkerThatHasAnsweredAPollChangesNothing(t *testing.T) {
	_, n, calls := counting(t)
	conn := must.Get(net.Dial("unix", n.Socket("control")))
	defer conn.Close()
	order := func(operation string) (last operator.Event) {
		client := operator.Client{Name: "alice", Role: operator.Admin}
		must.NoError(t, json.NewEncoder(conn).Encode(operator.Order{Operation: operation, Client: client, Request: operator.Request{ID: "1", Node: here}}))
		must.NoError(t, operator.ReadEvents(conn, func(e operator.Event) error {
			last = e
			return nil
		}))
		return last
	}
	if e := order(operator.Survey); e.Error != nil {
		t.Fatal(e.Error)
	}
	if e := order(operator.Restart); e.Error == nil || calls.Load() != 1 {
		t.Errorf("got %+v after %d calls", e, calls.Load())
	}
}
