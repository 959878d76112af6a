package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile"
)

type destroyFlags struct {
	options clusterdir.Options
	cluster string
}

func newDestroyCommand() *cobra.Command {
	var f destroyFlags
	c := &cobra.Command{
		Use:   "destroy DIR",
		Short: "Take a last backup, and tear the cluster of a directory down",
		Long: `destroy shows its plan, asks for the cluster's name, copies a last backup to DIR/backups, and destroys the machines. It
keeps the backups, the image and the seal's key, so that "imagebuild up --restore" can bring the cluster back. At the end
it lists what is left, and what may still cost money. You can interrupt it and run it again, also on another computer.
"imagebuild help destroy-cluster" describes each platform.

Exit codes:
  0    The cluster is destroyed.
  1    Something has failed, or was refused.
  2    With --dry-run: there is something to do.
  3    A person must run the hypervisor's scripts, and then repeat the command.`,
		Example: `  imagebuild destroy prod
  imagebuild destroy trial --delete-backups
  imagebuild destroy trial --yes --cluster trial`,
		Args: nothingAfterDirectory,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c) },
	}
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		return f.check(c)
	})
	onCluster(c, clusterUse{})
	c.Flags().StringVar(&f.cluster, "cluster", "", "refuse unless the cluster has this `NAME`; required with --yes")
	c.Flags().BoolVar(&f.options.DeleteBackups, "delete-backups", false, "also delete the backups, and the seal's key if up has made it")
	c.Flags().BoolVar(&f.options.NoBackup, "no-backup", false, "go on even if no last backup can be taken, or nothing proves that it restores")
	c.Flags().BoolVar(&f.options.AllowOutdated, "allow-outdated", false, "go on even if this copy is outdated, or the nodes refuse it")
	commandline.Timeout(c, &f.options.Timeout, 30*time.Minute, "give up after this `TIME` without progress")
	return commandline.Changes(c, commandline.Change{What: "the cluster of a directory: destroys its machines and their data"})
}

func (f *destroyFlags) check(c *cobra.Command) error {
	switch {
	case f.options.Timeout <= 0:
		return errors.New("--timeout must be greater than zero")
	case c.Flags().Changed("cluster") && f.cluster == "":
		return errors.New("--cluster is empty")
	case commandline.Agreed(c) && f.cluster == "":
		return errors.New("--yes requires --cluster with the cluster's name")
	}
	return nil
}

func (f *destroyFlags) run(c *cobra.Command) error {
	r, err := clusterOf(c).openPlatform()
	if err != nil {
		return err
	}
	name := r.Provider.Cluster().Name
	if f.cluster != "" && f.cluster != name {
		return hints.With(fmt.Errorf("%s describes the cluster %q and not %q, so nothing was changed", r.Dir, name, f.cluster),
			"check that this is the directory that you mean")
	}
	r.Options = f.options
	stopProgress := r.Progress.Start()
	remains, err := reconcile.Destroy(c.Context(), r, approvalOf(c, r, name))
	stopProgress()
	if err != nil {
		return verdictOfDryRun(r, err)
	}
	if _, err := io.WriteString(c.OutOrStdout(), page.PrintableLines(describeRemains(c.Context(), r, remains))); err != nil {
		return err
	}
	if remains.Waits {
		return &verdictError{exitWaitsForPeople, errors.New("the cluster is not destroyed until this is done")}
	}
	return nil
}

func describeRemains(ctx context.Context, r *clusterdir.Run, remains reconcile.Remains) string {
	var b strings.Builder
	switch {
	case remains.Waits:
		writeTasks(&b, "To do", remains.Tasks)
		return b.String()
	case remains.Steps == 0:
		b.WriteString("There is nothing to destroy.\n")
	default:
		fmt.Fprintf(&b, "\nThe cluster %s is destroyed.%s\n", r.Provider.Cluster().Name, commitReminder(ctx, r.Dir))
	}
	byCost := map[bool][]clusterdir.Task{}
	for _, left := range remains.Left {
		byCost[left.MayCost] = append(byCost[left.MayCost], left.Task)
	}
	writeTasks(&b, "Left, and may still cost money", byCost[true])
	writeTasks(&b, "Left", byCost[false])
	writeTasks(&b, "Later", remains.Tasks)
	return b.String()
}
