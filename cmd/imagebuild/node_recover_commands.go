package main

import (
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
)

func newRecoverUndoCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "undo --keep NODE",
		Short: "Return a node to a copy of its Raft data",
		Long: `undo returns a node to the newest copy that a recovery has made of its Raft data, while the node sees no active node.
The plan names the other copies, which --copy selects. The node first keeps a copy of its present data.`,
		Example: `  imagebuild node recover undo --keep 10.0.1.11 --dry-run
  imagebuild node recover undo --keep 10.0.1.11`,
	}
	f := recoverFlags{action: messages.Undo}
	f.attach(c, "one node: replaces its Raft data with an earlier copy")
	f.registerTimeout(c)
	f.registerKeep(c, "return this `NODE` to its copy")
	c.Flags().StringVar(&f.copy, "copy", "", "return to the copy `NAME` instead of the newest one")
	return c
}

func newDiscardCopiesCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "discard-copies",
		Short: "Delete the copies of the Raft data",
		Long: `discard-copies frees the space of the copies that recoveries have made, on all members or on those of --node. These
recoveries can then no longer be undone. The command fails if a node does not answer.`,
		Example: `  imagebuild node recover discard-copies`,
	}
	f := recoverFlags{action: messages.Discard}
	f.attach(c, "the selected nodes: deletes the copies of their Raft data")
	f.registerTimeout(c)
	return c
}

func newGenerateRootCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "generate-root",
		Short: "Let the key holders generate a root token when all logins are lost",
		Long: `generate-root restarts the servers of all members, or of those of --node, one at a time. Each then accepts
"imagebuild generate-root" and "vault operator generate-root" without a login. The key holders are still needed. This
applies to one start of the server, and "imagebuild node restart" ends it.`,
		Example: `  imagebuild node recover generate-root`,
	}
	f := recoverFlags{action: messages.GenerateRoot}
	f.attach(c, "the selected nodes: restarts their servers, and allows generate-root without a token")
	f.registerTimeout(c)
	f.registerRisk(c)
	return c
}

func newRecoveryModeCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "recovery-mode",
		Short: "Start one server in recovery mode, to repair its storage",
		Long: `recovery-mode starts the server of the node with the most recent log in recovery mode, where the key holders can
generate a token for its raw storage. This applies to one start of the server, and "imagebuild node restart" ends it.
"imagebuild help lost-quorum" describes how the other nodes join again.`,
		Example: `  imagebuild node recover recovery-mode`,
	}
	f := recoverFlags{action: messages.RecoveryMode}
	f.attach(c, "the cluster: stops its servers, and starts one of them in recovery mode")
	f.registerTimeout(c)
	f.registerKeep(c, "start the server of this `NODE`, instead of the recommended one")
	return c
}
