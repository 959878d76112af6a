package rollout

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

// interruptedInCommand runs a rollout that ends while its command for n3 is running. That has destroyed the machine, and
// the successor is booting at the same address.
func (p *played) interruptedInCommand() {
	r := p.rollout()
	r.Replace = func(_ context.Context, m Member) error {
		p.destroy("replace", m)
		return errors.New("signal: interrupt")
	}
	p.expect(r, "cannot be replaced", "remove n3, replace n3")
}

func (p *played) takeDown(id string) {
	p.Server(id).Dies = longAgo
	delete(p.agents, id)
}

const restOfThree = "remove n2, replace n2, step down, remove n1, replace n1"

func TestSecondRunLeavesABootingSuccessorAlone(t *testing.T) {
	for _, wasDown := range []bool{false, true} {
		play(t, 3, func(_ *testing.T, p *played) {
			if wasDown {
				p.takeDown("n3")
			}
			p.interruptedInCommand()
			p.expect(p.rollout(), "run the command yourself with STRONGROOM_NODE_ID=n3 and STRONGROOM_NODE_HOST=n3", "")

			// Its agent answers before it knows the node's id.
			p.edit("n3", func(n *Node) { *n = newNode })
			time.AfterFunc(30*time.Second, p.start)
			p.expect(p.rollout(), "", restOfThree)
		})
	}
}

func TestSecondRunContinuesWhenTheSuccessorJoinsAtAnotherAddress(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		p.interruptedInCommand()
		time.AfterFunc(30*time.Second, p.start)
		p.expect(p.rollout(), "", restOfThree)
	})
}

func TestSecondRunReplacesADeadMemberWhoseCommandNeverBegan(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		p.takeDown("n3")
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		p.After = func(request string) error {
			if strings.Contains(request, "remove-peer") {
				interrupt()
			}
			return p.note(request)
		}
		if err := p.rollout().Apply(ctx); err == nil || strings.Join(p.log, ", ") != "remove n3" {
			t.Fatalf("got %v after %q", err, p.log)
		}
		p.After = p.note
		p.expect(p.rollout(), "", "replace n3, "+restOfThree)
	})
}

// Somebody has replaced a dead machine, and the cluster still lists its former node.
func TestFirstRunLeavesAnotherNodeAtAMembersAddressAlone(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		p.takeDown("n3")
		p.edit("n3", func(n *Node) { *n = newNode; n.NodeID = "successor" })
		r := p.rollout()
		r.All = true
		p.expect(r, "the node at n3 passes verification, but has not joined yet", "remove n3")
	})
}

func TestRolloutDoesNotSucceedWhileTheCommandFailsForAMachineThatAnswers(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.addFirst()
		r.Replace = func(context.Context, Member) error { return errors.New("exit status 1") }
		p.expect(r, "cannot be replaced", "add 4, remove n3")
		if err := r.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "n3 was removed from the cluster, but cannot be replaced") {
			t.Errorf("got %v after %q", err, p.log)
		}
	})
}

// The successor waits for its key holders, and the second run has a wrong password for the agents.
func TestMemberIsNotTakenForDeadWhileNoAgentAnswers(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		p.Server("n3").Dies = longAgo
		for _, host := range []string{"n1", "n2", "n3"} {
			p.agents[host] = Node{AgentError: errors.New("status 401")}
		}
		p.expect(p.rollout(), "no agent answers", "")
	})
}
