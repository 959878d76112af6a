package shareapi

import (
	"context"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/selfunseal"
)

// Remembering returns the handlers of the worker "remember", which has the TPM and no network.
func Remembering(keeper *selfunseal.ShareStore) worker.Handlers {
	remember := func(ctx context.Context, call *worker.Call, p messages.RememberParameters) (unsealstate.State, error) {
		defer clear(call.Request.Parameters)
		defer clear(p.Secret)
		// Only the units that follow the gate publish a first state.
		if now := unsealstate.Of(keeper.Root); now == nil || now.Condition == unsealstate.Unknown {
			return unsealstate.State{}, operator.Errorf(operator.Refused, "imagebuild node status shows whether its gate has passed",
				"the node remembers no share while its server is not running")
		}
		state, err := keeper.Remember(ctx, p.Rekey, p.Holder, p.Secret)
		if err == nil {
			call.Log.Info("enrolled a key holder", "holder", p.Holder, "condition", state.Condition)
		}
		return state, err
	}
	return worker.Handlers{operator.Remember: worker.Handle(remember)}
}
