package nodeops

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Move is a node's change of address. The other members learn of it by [Runner.Rejoin] or [Runner.Reunite].
type Move struct {
	// From is the node where it answers now, and To where it is to answer. They are the same if its network has moved it.
	From, To *nodeclient.Node
	// Members are the nodes that may witness that the cluster can spare it.
	Members    []*nodeclient.Node
	RiskQuorum bool
	// Credentials go with the node.hcl of [Runner.Readdress].
	Credentials credential.Request
}

// moveTime exceeds a node's wait for the quorum, for its interfaces and for the verdict, and its return.
const moveTime = 5 * time.Minute

// oldAddressTime limits a look at the old address. If the node leaves it meanwhile, the connection stays silent for most of
// the minute in which the node waits for its verdict.
const oldAddressTime = 10 * time.Second

func (m Move) step(ctx context.Context) (NodeStep, error) {
	v := NodeStep{Member: surveyEach(ctx, []*nodeclient.Node{m.From}, messages.SurveyParameters{})[0]}
	v.All = SurveyAll(ctx, m.Members, messages.SurveyParameters{})
	v.Stop = messages.StopParameters{RiskQuorum: m.RiskQuorum, Witnesses: witnesses(ctx, v)}
	return v, v.Err
}

// RebootInto reboots a node whose network gives it another address then. It does not wait for that.
func (r Runner) RebootInto(ctx context.Context, m Move) error {
	v, err := m.step(ctx)
	if err != nil {
		return err
	}
	err = r.ask(ctx, v.Member, operator.Reboot, v.Stop).Err
	if errors.Is(err, nodeclient.ErrOutcomeUnknown) {
		return nil
	}
	return err
}

// Readdress gives a node the node.hcl for its new address, and leaves its server stopped. The node returns to its previous
// file and address unless this client reaches it at the new one.
func (r Runner) Readdress(ctx context.Context, m Move, content []byte) error {
	v, err := m.step(ctx)
	if err != nil {
		return err
	}
	p := messages.ReloadParameters{StopParameters: v.Stop, Content: content}
	if p.Vouchers, err = vouchers(v.Member, content); err != nil {
		return err
	}
	if p.Credentials, err = signCredentials(v.Member, m.Credentials); err != nil {
		return err
	}
	p.Confirm = true
	p.Move = rand.Text()

	// The connection of the request may neither end nor deliver a result, because its address is gone.
	var request sync.WaitGroup
	defer request.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	result := make(chan error, 1)
	request.Go(func() { result <- r.ask(ctx, v.Member, operator.Reload, p).Err })
	t := &moveTrial{Move: m, node: v.Result.Node, digest: node.Digest(content), token: p.Move}
	for range wait.Every(4 * r.Pace).For(moveTime).Delayed().Attempts(ctx) {
		select {
		case err := <-result:
			if !errors.Is(err, nodeclient.ErrOutcomeUnknown) {
				return t.explain(err)
			}
			t.hasBegun = true
		default:
		}
		if isOver, err := t.follow(ctx); isOver {
			return t.explain(err)
		}
	}
	return errors.Join(ctx.Err(), t.explain(fmt.Errorf("after %s, the node has not finished its move", moveTime)))
}

// moveTrial follows a node between its addresses, on new connections.
type moveTrial struct {
	Move
	node          operator.Node
	digest, token string
	hasBegun      bool // the node has been seen to change
}

// follow confirms the move once the node uses the new file at its new address. It may do so repeatedly.
func (t *moveTrial) follow(ctx context.Context) (isOver bool, _ error) {
	to, done := t.To.Afresh()
	defer done()
	if s, answers := t.status(ctx, to); answers && s.ConfigDigest == t.digest {
		if !s.IsReloading() {
			return t.hasBegun, nil
		}
		t.hasBegun = true
		// The next look shows whether the verdict has counted.
		_, _ = nodeclient.Call[struct{}](ctx, to, operator.Confirm, messages.Verdict{Token: t.token}, nodeclient.Options{Expect: t.node})
		return false, nil
	}
	from, done := t.From.Afresh()
	defer done()
	brief, cancel := context.WithTimeout(ctx, oldAddressTime)
	defer cancel()
	s, answers := t.status(brief, from)
	if answers && !s.IsReloading() && s.ConfigDigest != t.digest && t.hasBegun {
		return true, errors.New("the node has returned to its previous node.hcl and address")
	}
	t.hasBegun = t.hasBegun || answers && s.IsReloading()
	return false, nil
}

func (t *moveTrial) status(ctx context.Context, n *nodeclient.Node) (s operator.NodeStatus, answers bool) {
	s, err := nodeclient.Status(ctx, n)
	return s, err == nil && s.NodeID == t.node.NodeID
}

func (t *moveTrial) explain(err error) error {
	if err == nil || t.From == t.To || operator.ErrorOf(err).Code == operator.Refused {
		return err
	}
	return hints.With(err, "this computer must reach the node at its new address: check the address, the length of its network, "+
		"the gateway, operator.clients, and the switch or the hypervisor")
}
