package nodeops

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// runsImage reports whether the node has booted the image, also on trial.
func runsImage(s messages.Survey, rootHash string) bool {
	return s.Slots != nil && s.Slots.Running == rootHash
}

// Check asks a node whether it accepts the image. It changes nothing.
func (r Runner) Check(ctx context.Context, m Member, u Upgrade) Change {
	return r.offer(ctx, m, u, false)
}

// Stage writes the image to a node's idle slot, unless the node has it already. The server goes on serving.
func (r Runner) Stage(ctx context.Context, m Member, u Upgrade) Change {
	return r.offer(ctx, m, u, true)
}

// Cancel ends the stagings that are running on the nodes, whoever has begun them.
func (r Runner) Cancel(ctx context.Context, nodes []*nodeclient.Node) []Change {
	return nodeclient.Each(ctx, nodes, func(ctx context.Context, n *nodeclient.Node) (messages.Outcome, error) {
		c := r.ask(ctx, Member{Node: n}, operator.Upgrade, messages.UpgradeParameters{Cancel: true})
		return c.Result, c.Err
	})
}

func (r Runner) offer(ctx context.Context, m Member, u Upgrade, write bool) Change {
	c := Change{Node: m.Node, Result: messages.Outcome{NodeID: m.Result.NodeID, Condition: m.Result.Condition}}
	switch s := m.Result; {
	case m.Err != nil:
		c.Err = m.Err
	case s.SlotsProblem != "":
		c.Err = operator.Errorf(operator.Refused, "a reboot repairs a damaged record", "cannot read the slots: %q", s.SlotsProblem)
	case s.Slots == nil: // its hostcheck may not even know the operation
		refusal := operator.ErrorOf(slotwriter.ErrOneSlot)
		refusal.Code, c.Err = operator.Refused, refusal
	case runsImage(s, u.Image.RootHash):
		c.Result.Summary = "already runs " + u.Image.Version
	case !u.Retry && s.Slots.CheckNotFailed(u.Image.RootHash) != nil: // The node's own refusal cannot name a complete command.
		reason := page.Printable(s.Slots.CheckNotFailed(u.Image.RootHash).Error())
		c.Err = operator.Errorf(operator.Refused, r.failedImageRemedy(m.Node), "%s", reason)
	case slices.Contains(s.Notices, node.IgnoredNotice):
		c.Err = operator.Errorf(operator.Refused, node.KeptRemedy, "the image's trial would fail, because the node cannot verify its kept node.hcl")
	case s.Credentials != nil && len(s.Credentials.Ignored) > 0:
		c.Err = operator.Errorf(operator.Refused,
			"send them again with imagebuild node reload --credential, or discard them with imagebuild node reload --restore-credential",
			"the image's trial would fail, because the node cannot verify the changed credentials %q", s.Credentials.Ignored)
	default:
		var staged bool
		if staged, c.Err = r.send(ctx, m, u, true); c.Err == nil && write && !staged {
			staged, c.Err = r.send(ctx, m, u, false)
		}
		c.Result.Summary = map[bool]string{true: "has staged ", false: "accepts "}[staged] + u.Image.Version
	}
	return c
}

func (r Runner) send(ctx context.Context, m Member, u Upgrade, check bool) (staged bool, _ error) {
	sizes, stream := u.Image.Stream()
	size := sizes.Statement + sizes.Manifest
	if !check {
		size += sizes.Kernel + sizes.Tree + sizes.Root
	}
	result, err := nodeclient.Call[messages.Staging](ctx, m.Node, operator.Stage, messages.StageParameters{Insist: u.Insist, Sizes: sizes, Check: check}, nodeclient.Options{
		Expect: m.Result.Node, Progress: func(sentence string) { r.Progress(m.Node, sentence) },
		Upload: io.LimitReader(stream, size), UploadSize: size,
	})
	if errors.Is(err, nodeclient.ErrOutcomeUnknown) { // the usual hint is for operations that go on without their client
		return false, operator.Errorf(operator.Failed, "the node runs as before; run the command again", "cannot send the image: %s",
			operator.ErrorOf(err).Message)
	}
	return result.Staged, err
}
