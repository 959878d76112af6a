package rebind

import (
	"context"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Handlers returns the handlers of the worker "binding".
func (n Node) Handlers() worker.Handlers {
	return worker.Handlers{
		operator.Announce: changing(n, Node.announce),
		operator.Escrow:   worker.Handle(n.escrow),
		operator.Unlock:   changing(n, Node.unlock),
	}
}

// changing makes a handler that changes key slots. run returns a summary of what it has done.
func changing[P any](node Node, run func(Node, context.Context, *worker.Call, P, boot) (string, error)) worker.Handler {
	return worker.Handle(func(ctx context.Context, call *worker.Call, parameters P) (messages.Outcome, error) {
		n := node
		n.Say = call.Progress
		outcome := messages.Outcome{NodeID: call.Node.NodeID}
		lock, err := n.lock(ctx)
		if err != nil {
			return outcome, err
		}
		defer lock.Close()
		now, err := n.readBoot()
		if err != nil {
			return outcome, operator.Errorf(operator.Refused, "correct that, and reboot the node", "%w", err)
		}
		if n.mayFallBack() {
			return outcome, operator.Errorf(operator.Refused, "wait until it is permanent, or until the node has fallen back",
				"an image is on trial")
		}
		outcome.Summary, err = run(n, ctx, call, parameters, now)
		unsettled := n.settle(ctx) // It also takes back an announcement that has failed halfway.
		if err == nil && unsettled != nil {
			err = hints.With(unsettled, "run the command again")
		}
		return outcome, err
	})
}
