package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

func newLabCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "lab",
		Short: "Inject faults into a cluster on this computer, and practise emergencies",
		Long: `lab acts on the containers or virtual machines that "imagebuild up DIR" has started on this computer. You can cut a
node's power, disconnect it, or replace it, and practise the runbooks. The lab needs no root privileges.

"lab up" starts a temporary lab from any image, without a directory. While that lab exists, the commands act on it unless
they name DIR. Otherwise you can leave DIR out inside the directory.`,
		Example: `  imagebuild lab status try
  imagebuild lab kill try try-1; imagebuild lab start try try-1
  imagebuild lab drill try lost-quorum
  imagebuild lab remove try
  imagebuild lab up out/image; imagebuild lab status`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.PersistentFlags().String("state", "", "`DIR` for the files of \"lab up\" (default $XDG_STATE_HOME/strongroom/lab)")
	c.AddCommand(newLabFaultCommands()...)
	c.AddCommand(
		newLabUpCommand(),
		newLabStatusCommand(),
		newLabEnvCommand(),
		newLabLogCommand(),
		newLabDrillCommand(),
		onLab(refuseTwoLabs(newLabRemoveCommand()), ""),
		newLabRackCommand(),
		newLabServeCommand(),
		newLabSupervisorCommand(),
	)
	return c
}

func newLabStatusCommand() *cobra.Command {
	var format *string
	c := &cobra.Command{
		Use:   "status",
		Short: "Show nodes, verdicts, Raft roles and addresses",
		Long: `status shows which machines are on and connected, and what their nodes report. "lab env" prints what a client needs
to reach the addresses.`,
		Example: `  imagebuild lab status try
  imagebuild lab status --format json`,
		Args: noArguments,
		RunE: inLab(func(c *cobra.Command, l labTarget, _ string) error {
			status, err := l.status()
			if err != nil {
				return err
			}
			return writeLabStatus(c, &status, *format)
		}),
	}
	format = formatFlag(c, textOrJSON)
	return onLab(c, "")
}

func writeLabStatus(c *cobra.Command, status *imagelab.Status, format string) error {
	if format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(), status)
	}
	if dir := clusterOf(c).dir; dir != "" && status.IsOff() {
		sayTo(c.OutOrStdout())("The lab is off. To switch it on, run: " + dir.Command("up"))
		return nil
	}
	return imagelab.WriteStatus(c.OutOrStdout(), *status)
}

func newLabEnvCommand() *cobra.Command {
	return onLab(&cobra.Command{
		Use:   "env",
		Short: "Print the environment of a Vault client for this lab, token included",
		Long: `env prints shell commands that point the Vault CLI and "imagebuild node" at the lab. For a directory, they are those of
"imagebuild login". For "lab up", they set VAULT_ADDR to the active node, VAULT_CACERT to the lab's CA, and VAULT_TOKEN to
the root token.`,
		Example: `  eval "$(imagebuild lab env try)"; vault status`,
		Args:    noArguments,
		RunE:    inLab(func(_ *cobra.Command, l labTarget, _ string) error { return l.printEnvironment() }),
	}, "")
}

func newLabLogCommand() *cobra.Command {
	return onLab(&cobra.Command{
		Use:   "log NODE",
		Short: "Print the console of a node",
		Long: `log prints what the firmware, the kernel and systemd have written to a node's console. If the gate keeps the server
down, the reason is there too. A directory keeps all boots of a machine, and "lab up" only the last one. The command
prints the console once and does not follow it.`,
		Example: `  imagebuild lab log try try-1 | tail`,
		Args:    oneNode,
		RunE: inLab(func(c *cobra.Command, l labTarget, node string) error {
			nodes, err := selectLabNodes(l, node)
			if err != nil {
				return err
			}
			console, err := os.Open(nodes[0].Console)
			if err != nil {
				return fmt.Errorf("read the console of %s: %w", node, err)
			}
			defer console.Close()
			_, err = io.Copy(c.OutOrStdout(), console)
			return err
		}),
	}, "NODE")
}

func newLabRemoveCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "remove DIR",
		Short: "Destroy the machines of the lab, and their data",
		Long: `A directory keeps its keys, its image and the backups that were fetched. The next "imagebuild up DIR" starts a new
cluster, or restores a backup. Nothing remains of "lab up", even if its background process has crashed.`,
		Example: `  imagebuild lab remove try`,
		Args:    noArguments,
		RunE:    inLab(func(_ *cobra.Command, l labTarget, _ string) error { return l.remove() }),
	}
	return commandline.Changes(c, commandline.Change{What: "the lab: destroys its machines and their data"})
}

// oneNode requires the name of one node.
func oneNode(c *cobra.Command, args []string) error {
	if len(args) != 1 {
		return &usageError{c.CommandPath(), fmt.Errorf("want the name of one node, got %d", len(args))}
	}
	if args[0] == "" { // An unset variable must not select all nodes.
		return errors.New("the name of the node is empty")
	}
	return nil
}
