package main

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

type recoverFlags struct {
	changeFlags
	action     messages.Action
	keep, copy string
	noCopy     bool
}

func newNodeRecoverCommand() *cobra.Command {
	f := recoverFlags{action: messages.SetPeers}
	c := &cobra.Command{
		Use:   "recover",
		Short: "Recover a cluster that has lost its quorum or its addresses",
		Long: `recover asks all nodes of the context how far their Raft logs reach, prints a plan, and asks for confirmation. It
refuses while any of them can see an active node. --node adds nodes to those that are asked, and no others are changed.

If the quorum is lost, the survivor with the most recent log becomes the only member. The other survivors are stopped
first, and join again with empty data. If a quorum answers at new addresses, all of these members are kept, and the most
recent log wins their election. A node keeps a copy of its Raft data before it writes peers.json or is reset. If the
command is interrupted, run it again.

If a node has writes that the recovered cluster would lack, the command says how many, and refuses unless --keep names
the node to go on with.

The command requires the role admin, and so do the commands below it.`,
		Example: `  imagebuild node recover --dry-run
  imagebuild node recover`,
	}
	f.attach(c, "the cluster: rewrites its list of members, and may reset survivors")
	f.registerTimeout(c)
	f.registerKeep(c, "recover from this `NODE` alone, instead of the recommended ones")
	c.AddCommand(newRecoverUndoCommand(), newDiscardCopiesCommand(), newGenerateRootCommand(), newRecoveryModeCommand())
	return c
}

// attach makes c run with these flags.
func (f *recoverFlags) attach(c *cobra.Command, what string) {
	f.register(c)
	c.Args = noArguments
	c.RunE = func(c *cobra.Command, _ []string) error {
		return f.run(c)
	}
	checkFlags(c, func(c *cobra.Command, _ []string) error { return f.check(c) })
	commandline.Changes(onNodes(c), commandline.Change{What: what})
}

func (f *recoverFlags) registerKeep(c *cobra.Command, usage string) {
	c.Flags().StringVar(&f.keep, "keep", "", usage)
	completeFlag(c, "keep", completeNodes)
	c.Flags().BoolVar(&f.noCopy, "no-copy", false, "keep no copy of the Raft data, because there is no room for one")
}

func (f *recoverFlags) check(c *cobra.Command) error {
	needsNode := f.action == messages.Undo || c.Flags().Changed("keep")
	switch {
	case needsNode && f.keep == "":
		return errors.New("name a node with --keep")
	case c.Flags().Changed("copy") && f.copy == "":
		return errors.New("--copy requires the name of a copy")
	case f.wait < 0:
		return errors.New("--timeout must not be negative")
	}
	return nil
}

func (f *recoverFlags) run(c *cobra.Command) error {
	recovery, refusal := f.plan(c)
	if refusal != nil && len(recovery.Members) == 0 {
		return refusal
	}
	out := c.OutOrStdout()
	if f.json() {
		out = c.ErrOrStderr()
	}
	var survivors strings.Builder
	if err := printSurvivors(&survivors, recovery.Members); err != nil {
		return err
	}
	if refusal != nil {
		fmt.Fprint(out, &survivors)
		return refusal
	}
	shown := commandline.Plan{Text: survivors.String() + "\n", Steps: recovery.Steps, Warnings: recovery.Warnings, Record: out}
	if f.riskQuorum {
		shown.Warn(quorumAtRisk)
	}
	shown.Document = recoveryDocument(recovery.Members, shown.Steps, shown.Warnings)
	if err := commandline.ConfirmPlan(c, shown); err != nil {
		return err
	}
	changes, err := recovery.Apply(c.Context())
	if err != nil && f.action != messages.Discard {
		return err
	}
	return errors.Join(err, f.print(c, changes))
}

func (f *recoverFlags) plan(c *cobra.Command) (nodeops.Recovery, error) {
	nodes, err := f.nodes(c, operator.Survey)
	if err != nil {
		return nodeops.Recovery{}, err
	}
	switch f.action {
	case messages.GenerateRoot:
		return f.runner(c).PlanGenerateRoot(c.Context(), nodes, f.riskQuorum), nil
	case messages.Discard:
		return f.runner(c).PlanDiscardCopies(c.Context(), nodes), nil
	}
	session, err := f.session(c)
	if err != nil {
		return nodeops.Recovery{}, err
	}
	request := nodeops.Request{Action: f.action, Keep: clusterOf(c).address(f.keep), Copy: f.copy, NoCopy: f.noCopy}
	if len(f.named) > 0 {
		for _, n := range nodes {
			request.Only = append(request.Only, n.Address)
		}
	}
	request.Shares, _ = clusterOf(c).holder(session).Envelopes() // The shares that can be read are evidence enough.
	return f.runner(c).PlanRecovery(c.Context(), session, nodes, request)
}

func recoveryDocument(members []nodeops.Member, steps, warnings []string) any {
	nodes := []map[string]any{}
	for _, m := range members {
		entry := map[string]any{"address": m.Node.Address, "result": m.Result}
		if m.Err != nil {
			entry = map[string]any{"address": m.Node.Address, "error": operator.ErrorOf(m.Err)}
		}
		nodes = append(nodes, entry)
	}
	return map[string]any{"nodes": nodes, "plan": steps, "warnings": append([]string{}, warnings...)}
}

func printSurvivors(out io.Writer, members []nodeops.Member) error {
	rows := [][]string{{"NODE", "ID", "SERVER", "TERM", "LAST INDEX", "COPIES", "NOTE"}}
	survivors := nodeops.Survivors(members)
	for _, m := range members {
		if m.Err != nil {
			rows = append(rows, []string{m.Node.Label(), "", "", "", "", "", operator.ErrorOf(m.Err).Message})
			continue
		}
		s, note := m.Result, m.Result.Problem
		switch {
		case len(survivors) > 0 && survivors[0].Node == m.Node:
			note = "recommended, because no log is more recent"
		case note == "" && len(s.Notices) > 0:
			note = s.Notices[0]
		}
		rows = append(rows, []string{m.Node.Label(), s.NodeID, string(s.Condition), strconv.FormatUint(s.Raft.Last.Term, 10),
			strconv.FormatUint(s.Raft.Last.Index, 10), strconv.Itoa(len(s.Raft.Copies)), note})
	}
	return printTable(out, rows)
}
