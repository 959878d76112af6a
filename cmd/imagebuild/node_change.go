package main

import (
	"bufio"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/operate/client"
	"github.com/strongroom/strongroom/internal/operate/procedure"
)

// changeCommands are the commands that change nodes.
func changeCommands() []*cobra.Command {
	return []*cobra.Command{newNodeSnapshotCommand(), newNodeRestartCommand(), newNodeRebootCommand(),
		newNodeReloadCommand(), newNodeUpgradeCommand(), newNodeRecoverCommand(), newNodeResetCommand()}
}

// changeFlags are the flags of the commands that change nodes. Each command registers those that it has.
type changeFlags struct {
	nodeTarget
	format     commandline.Format
	wait       time.Duration
	riskQuorum bool
	yes        bool
}

func (f *changeFlags) register(c *cobra.Command) {
	f.nodeTarget.register(c)
	f.format.Register(c, commandline.Text, commandline.JSON)
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		if _, err := f.format.Get(); err != nil {
			return &usageError{c.CommandPath(), err}
		}
		return nil
	}
}

func (f *changeFlags) registerWait(c *cobra.Command) {
	c.Flags().DurationVar(&f.wait, "wait", 10*time.Minute, "wait this `TIME` for each node to serve again")
}

func (f *changeFlags) registerRisk(c *cobra.Command) {
	c.Flags().BoolVar(&f.riskQuorum, "risk-quorum", false, "go on even if the cluster loses its quorum; requires the role admin")
}

func (f *changeFlags) registerYes(c *cobra.Command) {
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask for confirmation")
}

func (f *changeFlags) json() bool {
	format, _ := f.format.Get()
	return format == commandline.JSON
}

func (f *changeFlags) runner(c *cobra.Command) procedure.Runner {
	progress := func(n *client.Node, sentence string) { progressOf(c, n)(page.Printable(sentence)) }
	return procedure.Runner{Progress: progress, Wait: f.wait, Pace: 250 * time.Millisecond}
}

// confirm asks on standard error, and reads the answer from standard input.
func (f *changeFlags) confirm(c *cobra.Command) error {
	if f.yes {
		return nil
	}
	c.PrintErr("Type yes to continue: ")
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(c.InOrStdin()).ReadString('\n')
		answer <- line
	}()
	select {
	case <-c.Context().Done():
		return c.Context().Err()
	case line := <-answer:
		if strings.TrimSpace(line) == "yes" {
			return nil
		}
	}
	fmt.Fprintln(c.ErrOrStderr())
	return hints.With(errors.New("not confirmed, so nothing was changed"), "type yes, or pass --yes")
}

func (f *changeFlags) print(c *cobra.Command, changes []procedure.Change) error {
	format, _ := f.format.Get()
	return printOutcomes(c, format, changes, []string{"ID", "SERVER", "RESULT"}, func(o messages.Outcome) []string {
		return []string{o.NodeID, string(o.Condition), o.Summary}
	})
}

// inTurn runs an operation on the selected nodes, one at a time.
func (f *changeFlags) inTurn(c *cobra.Command, nodes []*client.Node, operation string, parameters func(messages.StopParameters) any) error {
	turn := procedure.Turn{Operation: operation, RiskQuorum: f.riskQuorum, Parameters: parameters}
	changes, err := f.runner(c).InTurn(c.Context(), nodes, turn)
	if err != nil {
		return err
	}
	return f.print(c, changes)
}
