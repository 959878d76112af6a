package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/platform/lab"
)

// labPlatforms are the platforms that need Linux.
func labPlatforms() []clusterdir.Platform {
	return []clusterdir.Platform{lab.Containers{}, lab.Platform{}}
}

func newLabCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "lab",
		Short: "Inject faults into a cluster on this computer, and practise emergencies",
		Long: `lab acts on the containers or virtual machines that "imagebuild up DIR" has started on this computer. You can cut a
node's power, disconnect it, or replace it, and practise the runbooks. The lab needs no root privileges.

"lab up" writes a directory of its own for an image that is already baked. While that lab exists, the commands act on it
unless they name DIR. Otherwise you can leave DIR out inside the directory.`,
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
		newLabRemoveCommand(),
		newLabRackCommand(),
		newLabServeCommand(),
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
		RunE: inLab(func(c *cobra.Command, l lab.Lab, _ string) error { return writeLabStatus(c, l, *format) }),
	}
	format = formatFlag(c, textOrJSON)
	return onLab(c, "")
}

func writeLabStatus(c *cobra.Command, l lab.Lab, format string) error {
	status, err := l.Status(c.Context(), clusterOf(c).observe)
	if err != nil {
		return err
	}
	if format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(), status)
	}
	if status.IsOff() {
		sayTo(c.OutOrStdout())("The lab is off. To switch it on, run: " + clusterOf(c).dir.Command("up"))
		return nil
	}
	return lab.WriteStatus(c.OutOrStdout(), status)
}

func newLabEnvCommand() *cobra.Command {
	return onLab(&cobra.Command{
		Use:     "env",
		Short:   "Print the environment of a Vault client for this lab, token included",
		Long:    `env prints the shell commands of "imagebuild login", which point the Vault CLI and "imagebuild node" at the lab.`,
		Example: `  eval "$(imagebuild lab env try)"; vault status`,
		Args:    noArguments,
		RunE: inLab(func(c *cobra.Command, _ lab.Lab, _ string) error {
			variables, err := loginVariables(c)
			return errors.Join(err, printEnvironment(c.OutOrStdout(), commandline.Text, variables))
		}),
	}, "")
}

func newLabLogCommand() *cobra.Command {
	return onLab(&cobra.Command{
		Use:   "log NODE",
		Short: "Print the console of a node",
		Long: `log prints what the firmware, the kernel and systemd have written to a node's console. If the gate keeps the server
down, the reason is there too. The command prints all boots of the machine once, and does not follow the console.`,
		Example: `  imagebuild lab log try try-1 | tail`,
		Args:    oneNode,
		RunE: inLab(func(c *cobra.Command, l lab.Lab, node string) error {
			m, err := l.Find(node)
			if err != nil {
				return err
			}
			console, err := os.Open(l.Console(m))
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
cluster, or restores a backup. Without DIR, the directory that "lab up" has written is deleted too.`,
		Example: `  imagebuild lab remove try`,
		Args:    noArguments,
		RunE:    inLab(func(c *cobra.Command, l lab.Lab, _ string) error { return removeLab(c, l) }),
	}
	return onLab(commandline.Changes(c, commandline.Change{What: "the lab: destroys its machines and their data"}), "")
}

func removeLab(c *cobra.Command, l lab.Lab) error {
	dir := clusterOf(c).dir
	plan := commandline.Plan{Record: c.ErrOrStderr()}
	plan.Step("Destroy all machines of %s, with the cluster's data.", dir)
	next := "Delete the directory, start an empty cluster with " + dir.Command("up") +
		", or restore a backup with " + dir.Command("up", "--restore", dir.Path(clusterdir.BackupsDir))
	isTemporary := !clusterOf(c).isNamed && bake.IsGiven(dir)
	if isTemporary {
		plan.Step("Delete that directory, with its keys and backups.")
		next = "The directory is deleted."
	}
	if err := commandline.ConfirmPlan(c, plan); err != nil {
		return err
	}
	linked := l.LinkedState()
	if err := l.Remove(c.Context()); err != nil {
		return err
	}
	if isTemporary {
		if err := os.RemoveAll(string(dir)); err != nil {
			return err
		}
	}
	if linked != "" {
		sayTo(c.ErrOrStderr())("warning: lab.state was a link, so the machines' data is still in " + linked + "; delete it there")
	}
	sayTo(c.OutOrStdout())("The machines are destroyed. " + next)
	return nil
}

// newLabServeCommand is what up leaves in the background.
func newLabServeCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "serve DIR",
		Hidden: true,
		Args:   oneDirectory,
		RunE: func(c *cobra.Command, args []string) error {
			return lab.Serve(c.Context(), args[0], slog.New(hints.NewTextHandler(c.ErrOrStderr(), nil)))
		},
	}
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
