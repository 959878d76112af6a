package nodeops

import (
	"context"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Turns returns the nodes in the order in which [Runner.InTurn] would change them now, followed by the nodes that do
// not answer. It changes nothing.
func Turns(ctx context.Context, nodes []*nodeclient.Node) ([]Member, error) {
	members := SurveyAll(ctx, nodes, messages.SurveyParameters{})
	answered, err := oneCluster(members)
	if err != nil {
		return nil, err
	}
	putInOrder(answered, members)
	silent := where(members, func(m Member) bool { return m.Err != nil })
	return append(answered, silent...), nil
}
