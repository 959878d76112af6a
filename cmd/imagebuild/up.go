package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
	"github.com/strongroom/strongroom/internal/reconcile"
)

// The further exit codes of up and destroy.
const (
	exitHasSteps       = 2
	exitWaitsForPeople = 3
)

type upFlags struct {
	options  clusterdir.Options
	overrule bool
}

func newUpCommand() *cobra.Command {
	var f upFlags
	c := &cobra.Command{
		Use:   "up DIR",
		Short: "Start the cluster of a directory, and keep it as the directory describes it",
		Long: `up compares a directory of "imagebuild init" with what runs, shows each change, asks, and applies it. It bakes the
image, starts the machines, unseals them with your key share, and takes a backup and tests its restore. After a change of the
directory it reloads, upgrades, adds or removes nodes. You can interrupt it and run it again, also on another computer.
"imagebuild help keep" describes each task.

Exit codes:
  0    The cluster is as the directory describes it.
  1    Something has failed, or was refused.
  2    With --dry-run: there is something to do.
  3    The cluster waits for people, such as further key holders.`,
		Example: `  imagebuild up prod
  imagebuild up prod --update
  imagebuild up prod --dry-run`,
		Args: nothingAfterDirectory,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c, c.OutOrStdout()) },
	}
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		return f.check(c)
	})
	onCluster(c, clusterUse{})
	c.Flags().BoolVar(&f.options.Update, "update", false, "also take the fixes of Debian and of the server")
	c.Flags().StringSliceVar(&f.options.Replace, "replace-machine", nil, "destroy the data of this `MACHINE`, and start it afresh")
	c.Flags().StringVar(&f.options.ReplaceKey, "replace-key", "", "replace a `KEY` as status advises: image, next-ca or ca")
	c.Flags().StringVar(&f.options.Restore, "restore", "", "start a lost cluster from this `BACKUP`, or from the newest one in a directory")
	c.Flags().BoolVar(&f.options.AllowOutdated, "allow-outdated", false, "apply this copy even if that undoes changes which it has not seen")
	c.Flags().BoolVar(&f.options.NoBackup, "no-backup", false, "go on even if no new backup is off the nodes, or their store refuses you")
	c.Flags().BoolVar(&f.overrule, "overrule", false, "set both --allow-outdated and --no-backup")
	commandline.Timeout(c, &f.options.Timeout, 30*time.Minute, "give up after this `TIME` without progress")
	return commandline.Changes(c, commandline.Change{
		What: "the machines and the cluster of a directory, until they match it",
	})
}

func (f *upFlags) check(c *cobra.Command) (err error) {
	switch {
	case f.options.Timeout <= 0:
		return errors.New("--timeout must be greater than zero")
	case c.Flags().Changed("replace-machine") && len(f.options.Replace) == 0:
		return errors.New("--replace-machine is empty")
	case c.Flags().Changed("replace-key") && !slices.Contains([]string{keys.ImageKeys, keys.NextCA, keys.RootCA}, f.options.ReplaceKey):
		return errors.New("--replace-key must be image, next-ca or ca")
	case !c.Flags().Changed("restore"):
		return nil
	case f.options.Restore == "":
		return errors.New("--restore is empty")
	}
	f.options.Restore, err = filepath.Abs(f.options.Restore)
	return err
}

// run writes the outcome to out.
func (f *upFlags) run(c *cobra.Command, out io.Writer) error {
	began := time.Now()
	r, err := clusterOf(c).openPlatform()
	if err != nil {
		return err
	}
	r.Options = f.options
	if f.overrule {
		r.Options.AllowOutdated = true
		r.Options.NoBackup = true
	}
	r.Attended = initTerminal(c) != nil && !commandline.Agreed(c)
	stopProgress := r.Progress.Start()
	outcome, err := reconcile.Up(c.Context(), r, approvalOf(c, r, ""))
	stopProgress()
	if err != nil {
		return verdictOfDryRun(r, err)
	}
	if _, err := io.WriteString(out, page.PrintableLines(withNames(c, describeOutcome(c.Context(), r, outcome, time.Since(began))))); err != nil {
		return err
	}
	if outcome.Waits {
		return &verdictError{exitWaitsForPeople, errors.New("the cluster is not complete until this is done")}
	}
	return outcome.Unfinished
}

// approvalOf asks for yes, or for the name of a cluster unless that is empty.
func approvalOf(c *cobra.Command, r *clusterdir.Run, cluster string) reconcile.Approval {
	confirm := func(plan commandline.Plan) error {
		resume := r.Progress.Pause()
		defer resume()
		plan.Record = c.ErrOrStderr()
		plan.Cluster = cluster
		return commandline.ConfirmPlan(c, plan)
	}
	choose := func(question string, answers ...string) (string, error) {
		resume := r.Progress.Pause()
		defer resume()
		return commandline.Choose(c, question, answers...)
	}
	return reconcile.Approval{DryRun: commandline.DryRun(c), Confirm: confirm, Choose: choose}
}

// verdictOfDryRun passes any other error on.
func verdictOfDryRun(r *clusterdir.Run, err error) error {
	if errors.Is(err, commandline.ErrPreviewed) {
		return &verdictError{exitHasSteps, fmt.Errorf("there is something to do for %s, and this dry run has changed nothing", r.Dir)}
	}
	return err
}

func describeOutcome(ctx context.Context, r *clusterdir.Run, o reconcile.Outcome, took time.Duration) string {
	var b strings.Builder
	if o.Steps == 0 && !o.Waits && o.Unfinished == nil {
		b.WriteString("There is nothing to do.\n")
	} else {
		fmt.Fprintf(&b, "\nThis run took %s.%s\n", took.Round(time.Second), commitReminder(ctx, r.Dir))
	}
	cluster := r.Provider.Cluster()
	if serving := o.View.Select(clusterdir.Node.Serves); len(serving) > 0 {
		fmt.Fprintf(&b, "The cluster %s serves with %d of %d nodes.\n", cluster.Name, len(serving), cluster.Size)
		address := o.View.Address(cluster)
		fmt.Fprintf(&b, "  Address  %s\n", address)
		if !strings.Contains(address, cluster.Hostname) {
			fmt.Fprintf(&b, "  TLS name %s\n", cluster.Hostname)
		}
		if proxy := o.View.Location.Proxy; proxy != "" {
			fmt.Fprintf(&b, "  Proxy    %s\n", proxy)
		}
		fmt.Fprintf(&b, "  CA       %s\n", r.Dir.Path(clusterdir.ClusterCA))
		fmt.Fprintf(&b, "  Log in   eval \"$(%s)\"\n", r.Dir.Command("login"))
		if cluster.ClientURL != "" {
			fmt.Fprintf(&b, "  Clients  %s, with the certificate from your own CA\n", o.View.ClientURL(cluster))
		}
	}
	writeTasks(&b, "To do", o.Tasks)
	return b.String()
}

// commitReminder returns a sentence that follows another one, or "" if git has nothing to commit.
func commitReminder(ctx context.Context, dir clusterdir.Directory) string {
	if worktree.IsCommitted(ctx, dir) {
		return ""
	}
	return dir.CommitAdvice(fmt.Sprintf(" Commit %s, so that the others have its state.", dir))
}

func writeTasks(b *strings.Builder, heading string, tasks []clusterdir.Task) {
	if len(tasks) > 0 {
		fmt.Fprintf(b, "\n%s:\n", heading)
	}
	for _, task := range tasks {
		fmt.Fprintf(b, "  * %s\n", task.Text)
		for _, command := range task.Commands {
			fmt.Fprintf(b, "      %s\n", command)
		}
	}
}
