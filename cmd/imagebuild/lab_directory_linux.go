package main

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

// labPlatforms are the platforms that need Linux.
func labPlatforms() []clusterdir.Platform {
	return []clusterdir.Platform{lab.Containers{}, lab.Platform{}}
}

// directoryLab is the [labTarget] of a cluster's directory. The user has the cluster's keys.
type directoryLab struct {
	command *cobra.Command
	dir     clusterdir.Directory
	lab     lab.Lab
}

func (l directoryLab) nodes() ([]imagelab.NodeStatus, error) {
	machines, err := l.lab.Machines()
	var nodes []imagelab.NodeStatus
	for _, m := range machines {
		nodes = append(nodes, imagelab.NodeStatus{Name: m.Name, Console: l.lab.Console(m)})
	}
	return nodes, err
}

func (l directoryLab) status() (imagelab.Status, error) {
	return l.lab.Status(l.command.Context(), clusterOf(l.command).observe)
}

func (l directoryLab) printEnvironment() error {
	variables, err := loginVariables(l.command)
	return errors.Join(err, printEnvironment(l.command.OutOrStdout(), commandline.Text, variables))
}

func (l directoryLab) do(verb supervisor.Verb, name string) (string, error) {
	ctx := l.command.Context()
	switch verb {
	case supervisor.Kill:
		return "The power is off. To switch it on again, run: " + l.dir.Command("up") + "\n", l.lab.Kill(ctx, name)
	case supervisor.Cut, supervisor.Heal, supervisor.PowerOff:
		return "", l.lab.Inject(ctx, verb, name)
	case supervisor.Start:
		return l.start(name)
	case supervisor.Replace:
		return "", l.replace(name)
	}
	r, err := clusterOf(l.command).openPlatform()
	if err != nil {
		return "", err
	}
	session := l.lab.Drills(r, l.replace)
	defer session.Close()
	return supervisor.RunDrill(ctx, session, verb, name)
}

func (l directoryLab) start(name string) (string, error) {
	r, err := clusterOf(l.command).openPlatform()
	if err != nil {
		return "", err
	}
	n, err := l.lab.Start(l.command.Context(), r, name)
	switch {
	case err != nil:
		return "", err
	case n.AwaitsHolders():
		return fmt.Sprintf("%s runs, and is sealed. To unseal it, run: %s\n", name, l.dir.Command("unseal")), nil
	}
	return fmt.Sprintf("%s runs, and its server is %s.\n", name, n.Status.Server.StateInWords()), nil
}

func (l directoryLab) replace(name string) error {
	up := upFlags{options: clusterdir.Options{Replace: []string{name}, Timeout: 30 * time.Minute}}
	return up.run(l.command)
}

func (l directoryLab) remove() error {
	plan := commandline.Plan{Record: l.command.ErrOrStderr()}
	plan.Step("Destroy all machines of %s, with the cluster's data.", l.dir)
	if err := commandline.ConfirmPlan(l.command, plan); err != nil {
		return err
	}
	linked := l.lab.LinkedState()
	if err := l.lab.Remove(l.command.Context()); err != nil {
		return err
	}
	if linked != "" {
		sayTo(l.command.ErrOrStderr())("warning: lab.state was a link, so the machines' data is still in " + linked + "; delete it there")
	}
	sayTo(l.command.OutOrStdout())("The machines are destroyed. Delete the directory, start an empty cluster with " + l.dir.Command("up") +
		", or restore a backup with " + l.dir.Command("up", "--restore", l.dir.Path(clusterdir.BackupsDir)))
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
