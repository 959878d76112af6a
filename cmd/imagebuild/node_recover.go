package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

type recoverFlags struct {
	changeFlags
	keep, copy                                string
	noCopy                                    bool
	recoveryMode, generateRoot, undo, discard bool
}

func newNodeRecoverCommand() *cobra.Command {
	var f recoverFlags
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
	f.registerTimeout(c, "wait")
	f.registerKeep(c, "recover from this `NODE` alone, instead of the recommended ones")
	c.AddCommand(newRecoverUndoCommand(), newDiscardCopiesCommand(), newGenerateRootCommand(), newRecoveryModeCommand())

	// These commands were released as flags.
	for name, mode := range map[string]*bool{
		"undo": &f.undo, "discard-copies": &f.discard, "generate-root": &f.generateRoot, "recovery-mode": &f.recoveryMode,
	} {
		c.Flags().BoolVar(mode, name, false, "")
		commandline.OldFlag(c, name, "node recover "+name)
	}
	f.registerCopy(c)
	commandline.OldFlag(c, "copy", "node recover undo --copy")
	f.registerRisk(c)
	commandline.OldFlag(c, "risk-quorum", "node recover generate-root --risk-quorum")
	return c
}

// attach makes c run with these flags.
func (f *recoverFlags) attach(c *cobra.Command, what string) {
	f.register(c)
	c.Args = noArguments
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := f.check(c); err != nil {
			return &usageError{c.CommandPath(), err}
		}
		return f.run(c)
	}
	commandline.Changes(c, commandline.Change{What: what, Unattended: commandline.Refuses})
}

func (f *recoverFlags) registerKeep(c *cobra.Command, usage string) {
	c.Flags().StringVar(&f.keep, "keep", "", usage)
	completeFlag(c, "keep", completeNodes)
	c.Flags().BoolVar(&f.noCopy, "no-copy", false, "keep no copy of the Raft data, because there is no room for one")
}

func (f *recoverFlags) registerCopy(c *cobra.Command) {
	c.Flags().StringVar(&f.copy, "copy", "", "return to the copy `NAME` instead of the newest one")
}

func (f *recoverFlags) check(c *cobra.Command) error {
	modes := slices.DeleteFunc([]bool{f.recoveryMode, f.generateRoot, f.undo, f.discard}, func(set bool) bool { return !set })
	switch {
	case len(modes) > 1:
		return errors.New("--recovery-mode, --generate-root, --undo and --discard-copies are mutually exclusive")
	case f.keep == "" && (f.undo || c.Flags().Changed("keep")):
		return errors.New("name a node with --keep")
	case (f.generateRoot || f.discard) && (f.keep != "" || f.noCopy):
		return errors.New("--keep and --no-copy do not apply to --generate-root and --discard-copies")
	case c.Flags().Changed("copy") && (!f.undo || f.copy == ""):
		return errors.New("--copy requires the command undo, and the name of a copy")
	case f.wait < 0:
		return errors.New("--timeout must not be negative")
	case f.riskQuorum && !f.generateRoot:
		return errors.New("--risk-quorum requires the command generate-root")
	}
	return nil
}

func (f *recoverFlags) run(c *cobra.Command) error {
	nodes, err := f.nodes(c, operator.Survey)
	if err != nil {
		return err
	}
	asked := nodes
	if !f.generateRoot && !f.discard {
		asked, err = f.withAllKnown(c, nodes)
	}
	if err != nil {
		return err
	}
	kept, err := f.kept(c)
	if err != nil {
		return err
	}
	if kept != nil && !slices.Contains(asked, kept) {
		asked = append(slices.Clone(asked), kept)
	}
	members := nodeops.SurveyAll(c.Context(), asked, messages.SurveyParameters{Raft: true})
	out := c.OutOrStdout()
	if f.json() {
		out = c.ErrOrStderr()
	}
	var survivors strings.Builder
	if err := printSurvivors(&survivors, members); err != nil {
		return err
	}
	plan, err := f.plan(c, members, nodes, kept)
	if err != nil {
		fmt.Fprint(out, &survivors)
		return err
	}
	steps := plan.Steps()
	switch {
	case f.generateRoot:
		steps = []string{"Restart these servers one at a time. Until its next restart, each allows generate-root without a token."}
	case f.discard:
		steps = []string{"Delete the copies of the Raft data on these nodes."}
	}
	shown := commandline.Plan{Text: survivors.String() + "\n", Steps: steps, Warnings: plan.Warnings, Record: out}
	if f.riskQuorum {
		shown.Warn(quorumAtRisk)
	}
	shown.Document = recoveryDocument(members, steps, shown.Warnings)
	if err := commandline.ConfirmPlan(c, shown); err != nil {
		return err
	}
	switch {
	case f.generateRoot:
		return f.inTurn(c, nodes, operator.Recover, func(stop messages.StopParameters) any {
			return messages.RecoverParameters{StopParameters: stop, Action: messages.GenerateRoot}
		})
	case f.discard:
		changes, err := f.runner(c).DiscardCopies(c.Context(), members)
		return errors.Join(err, f.print(c, changes))
	}
	return f.print(c, f.runner(c).Recover(c.Context(), plan))
}

// kept returns the node of --keep, or nil.
func (f *recoverFlags) kept(c *cobra.Command) (*nodeclient.Node, error) {
	if f.keep == "" {
		return nil, nil
	}
	s, err := f.session(c)
	if err != nil {
		return nil, err
	}
	nodes, err := s.Nodes(f.keep)
	if err != nil {
		return nil, err
	}
	return nodes[0], nil
}

func (f *recoverFlags) plan(c *cobra.Command, members []nodeops.Member, selected []*nodeclient.Node, kept *nodeclient.Node) (nodeops.Plan, error) {
	wish := nodeops.Request{Action: messages.SetPeers, Copy: f.copy, NoCopy: f.noCopy}
	if len(f.named) > 0 {
		for _, n := range selected {
			wish.Only = append(wish.Only, n.Address)
		}
	}
	switch {
	case f.generateRoot, f.discard:
		return nodeops.Plan{}, nil
	case f.recoveryMode:
		wish.Action = messages.RecoveryMode
	case f.undo:
		wish.Action = messages.Undo
	}
	if kept != nil {
		wish.Keep = kept.Address
	}
	session, err := f.session(c)
	if err != nil {
		return nodeops.Plan{}, err
	}
	wish.Recoveries = session.Recoveries()
	wish.Shares, _ = holder.New(session, nil, nil).Folder.List() // The shares that can be read are evidence enough.
	return nodeops.NewPlan(members, wish)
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
			rows = append(rows, []string{m.Node.Address, "", "", "", "", "", operator.ErrorOf(m.Err).Message})
			continue
		}
		s, note := m.Result, m.Result.Problem
		switch {
		case len(survivors) > 0 && survivors[0].Node == m.Node:
			note = "recommended, because no log is more recent"
		case note == "" && len(s.Notices) > 0:
			note = s.Notices[0]
		}
		rows = append(rows, []string{m.Node.Address, s.NodeID, string(s.Condition), strconv.FormatUint(s.Raft.Last.Term, 10),
			strconv.FormatUint(s.Raft.Last.Index, 10), strconv.Itoa(len(s.Raft.Copies)), note})
	}
	return printTable(out, rows)
}
