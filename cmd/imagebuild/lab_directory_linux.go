package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
)

// labPlatforms are the platforms that need Linux.
func labPlatforms() []clusterdir.Platform {
	return []clusterdir.Platform{lab.Containers{}, lab.Platform{}}
}

func newLabUnplugCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "unplug DIR [MACHINE]",
		Short: "Cut the power of the machines of a directory, or of one",
		Long: `unplug stops the machines that "imagebuild up DIR" has started on this computer, without a shutdown. They keep
their disks, and "imagebuild up DIR" brings them back.`,
		Example: `  imagebuild lab unplug try try-2
  imagebuild lab unplug try`,
		Args: labDirectoryAnd(1),
		RunE: func(c *cobra.Command, args []string) error {
			lab, err := lab.Open(clusterdir.Directory(args[0]))
			if err != nil {
				return err
			}
			done := "The power is off. To switch it on again, run: " + clusterdir.Directory(args[0]).Command("up")
			if len(args) == 1 {
				return confirmAndDo(c, "Cut the power of all machines of "+args[0]+".", done, lab.Stop)
			}
			m, err := lab.Find(args[1])
			if err != nil {
				return err
			}
			return confirmAndDo(c, "Cut the power of "+m.Name+".", done, func(ctx context.Context) error { return lab.CutPower(ctx, m) })
		},
	}
	return commandline.Changes(c, commandline.Change{What: "the lab of a directory: cuts the power of machines"})
}

func newLabRemoveCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "remove DIR",
		Short: "Destroy the machines of a directory, and their data",
		Long: `remove destroys the machines that "imagebuild up DIR" has started on this computer. The directory keeps its keys,
its image and the backups that were fetched. The next "imagebuild up DIR" starts a new cluster, or restores a backup.`,
		Example: `  imagebuild lab remove try`,
		Args:    labDirectoryAnd(0),
		RunE: func(c *cobra.Command, args []string) error {
			lab, err := lab.Open(clusterdir.Directory(args[0]))
			if err != nil {
				return err
			}
			done := "The machines are destroyed. Delete the directory, or start anew with: " + clusterdir.Directory(args[0]).Command("up")
			return confirmAndDo(c, "Destroy all machines of "+args[0]+", with the cluster's data.", done, lab.Remove)
		},
	}
	return commandline.Changes(c, commandline.Change{What: "the lab of a directory: destroys its machines and their data"})
}

// newLabServeCommand is what up leaves in the background.
func newLabServeCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "serve DIR",
		Hidden: true,
		Args:   labDirectoryAnd(0),
		RunE: func(c *cobra.Command, args []string) error {
			return hypervisor.Lab(args[0]).Serve(c.Context(), slog.New(slog.NewTextHandler(c.ErrOrStderr(), nil)))
		},
	}
}

// labDirectoryAnd requires a directory, and accepts some further arguments.
func labDirectoryAnd(optional int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		switch {
		case c.Flags().Changed("state"):
			return &usageError{c.CommandPath(), errors.New("--state does not apply, because DIR contains the lab")}
		case len(args) == 0:
			return &usageError{c.CommandPath(), errors.New("want the directory of a cluster")}
		case len(args) > 1+optional:
			return &usageError{c.CommandPath(), fmt.Errorf("unexpected argument %q", args[1+optional])}
		}
		return nil
	}
}

func confirmAndDo(c *cobra.Command, step, done string, do func(context.Context) error) error {
	err := commandline.ConfirmPlan(c, commandline.Plan{Steps: []string{step}, Record: c.ErrOrStderr()})
	if err != nil {
		return err
	}
	if err := do(c.Context()); err != nil {
		return err
	}
	sayTo(c.OutOrStdout())(done)
	return nil
}
