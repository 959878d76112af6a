package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

// imageLab is the [labTarget] that "lab up" has started. Its background process has the cluster's keys.
type imageLab struct {
	command *cobra.Command
	state   string
}

func labStateDir(c *cobra.Command) (string, error) {
	if dir := flagValue(c, "state"); dir != "" {
		return filepath.Abs(dir)
	}
	return supervisor.DefaultDir()
}

func (l imageLab) nodes() ([]imagelab.NodeStatus, error) {
	status, err := l.status()
	return status.Nodes, err
}

func (l imageLab) status() (imagelab.Status, error) {
	reply, err := l.send(supervisor.Status, "", io.Discard)
	if err != nil {
		return imagelab.Status{}, err
	}
	return reply.Status.Status, nil
}

func (l imageLab) printEnvironment() error {
	reply, err := l.send(supervisor.Env, "", io.Discard)
	if err != nil {
		return err
	}
	variables := [][2]string{{"VAULT_ADDR", reply.Env.Address}, {"VAULT_CACERT", reply.Env.CA}, {"VAULT_TOKEN", reply.Env.Token}}
	if file := reply.Env.Context; file != "" {
		variables = append(variables, [2]string{nodeclient.FileVariable, file}, [2]string{nodeclient.ContextVariable, "lab"})
	}
	for _, v := range variables {
		fmt.Fprintf(l.command.OutOrStdout(), "export %s=%s\n", v[0], quoted(v[1]))
	}
	return nil
}

// quoted quotes a value for a shell.
func quoted(value string) string { return "'" + strings.ReplaceAll(value, "'", `'\''`) + "'" }

func (l imageLab) do(verb supervisor.Verb, name string) (string, error) {
	reply, err := l.send(verb, name, l.command.ErrOrStderr())
	return reply.Text, err
}

func (l imageLab) remove() error {
	err := commandline.Confirm(l.command, func() (commandline.Plan, error) {
		plan := commandline.Plan{Record: l.command.ErrOrStderr()}
		// The supervisor is not asked, because it may have crashed.
		if _, err := os.Stat(l.state); errors.Is(err, os.ErrNotExist) {
			return plan, l.explain(supervisor.ErrNoLab)
		}
		plan.Step("Kill the virtual machines of the lab in %s, and remove their disks, consoles and keys.", l.state)
		return plan, nil
	})
	if err != nil {
		return err
	}
	return l.explain(supervisor.TakeDown(l.command.Context(), l.state))
}

func (l imageLab) send(verb supervisor.Verb, name string, progress io.Writer) (supervisor.Reply, error) {
	reply, err := supervisor.Do(l.command.Context(), l.state, verb, name, progress)
	return reply, l.explain(err)
}

// explain adds the directory and a hint to the error that there is no lab.
func (l imageLab) explain(err error) error {
	if errors.Is(err, supervisor.ErrNoLab) {
		return hints.With(fmt.Errorf("%w in %s", err, l.state), "`imagebuild lab up out/image`, or name the directory of a cluster as the first argument")
	}
	return err
}
