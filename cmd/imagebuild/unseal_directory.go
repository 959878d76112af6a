package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// runInDirectory adds the fetch of the share to the plan.
func (f *unsealFlags) runInDirectory(c *cobra.Command) error {
	r, err := clusterOf(c).open()
	if err != nil {
		return err
	}
	if name, role := r.Access.Person(); !role.Includes(operator.Holder) {
		return hints.With(fmt.Errorf("%s is a %s of %s, and not a key holder", name, role, r.Dir), "name a holder's private key with --identity")
	}
	h, err := f.holder(c)
	if err != nil {
		return err
	}
	defer h.Close()

	// The share may wait on another node than those of --node.
	kept, unreachable := holder.Outstanding(c.Context(), f.members)
	if !r.Provider.Cluster().NeedsHolders && !f.unsealer.Migrate && !f.remember {
		r.Say("The servers unseal themselves, so this command only fetches and proves your share.")
		if h.Given != nil {
			return f.finish(c, unreachable)
		}
		return f.finish(c, errors.Join(fetchShares(c, f.prose(c), h, kept, unreachable == nil), unreachable))
	}
	// An envelope that cannot be fetched must not keep an earlier share from the servers.
	f.kept = kept
	f.expected, err = h.Expect(kept)
	return f.finish(c, errors.Join(f.unseal(c, h), err))
}

// finish checks the share even if no server has needed it.
func (f *unsealFlags) finish(c *cobra.Command, failure error) error {
	if errors.Is(failure, commandline.ErrPreviewed) {
		return failure
	}
	if failure == nil && !commandline.DryRun(c) {
		f.keeper.KeepGiven(c.Context())
	}
	if failure == nil && f.keeper.Required.Digest == "" { // No node had served, and the sealed ones have taken the share.
		return nil
	}
	return errors.Join(failure, f.keeper.CheckOwn())
}

// prose returns where sentences go, so that they do not spoil JSON.
func (f *unsealFlags) prose(c *cobra.Command) io.Writer {
	if *f.format == commandline.JSON {
		return c.ErrOrStderr()
	}
	return c.OutOrStdout()
}

// withoutSkipped leaves out the machines of a directory that need no share, and says why.
func (f *unsealFlags) withoutSkipped(cluster *connection, targets []*holder.Target) []*holder.Target {
	if cluster.dir == "" {
		return targets
	}
	var adopted []string
	if cluster.run.Provider.Cluster().Adopted {
		adopted = cluster.location.Nodes
	}
	reasons := f.unsealer.SkipReasons(targets, adopted)
	var counted []*holder.Target
	for _, t := range targets {
		switch reasons[t] {
		case holder.OldServer:
		case holder.LeftOut:
			f.unsealer.Say("warning: a recovery has left " + t.Node.Label() + " out, so it needs no share. " + cluster.dir.Command("status") + " says what to do.")
		case holder.NotStarted:
			f.unsealer.Say("warning: " + t.Node.Label() + " does not answer, and is not known as a member. Run the command again when it has started.")
		default:
			counted = append(counted, t)
		}
	}
	return counted
}
