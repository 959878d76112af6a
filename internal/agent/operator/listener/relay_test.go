package listener_test

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestAChangeLearnsThatItsClientHasGone(t *testing.T) {
	noticed := make(chan bool)
	reload := worker.Handle(func(ctx context.Context, call *worker.Call, _ struct{}) (string, error) {
		call.Progress("begun")
		noticed <- eventually.Within(patience, func() bool { return call.Item("challenge") != nil }) && ctx.Err() == nil
		return "", nil
	})
	site := operatortest.NewSite(t)
	admin := site.Client(site.Start(here.NodeID, worker.Handlers{operator.Reload: reload}), operator.Admin)
	ctx, interrupt := context.WithCancel(t.Context())
	_, err := nodeclient.Call[string](ctx, admin, operator.Reload, nil, nodeclient.Options{Progress: func(string) { interrupt() }})
	if hasNoticed := <-noticed; err == nil || !hasNoticed {
		t.Errorf("the client has got %v, and the change has noticed and gone on: %t", err, hasNoticed)
	}
}
