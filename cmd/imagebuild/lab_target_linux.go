package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

// labTarget is the lab that a command acts on: a [directoryLab] or an [imageLab].
type labTarget interface {
	// nodes returns at least the names and the consoles. It needs no private key.
	nodes() ([]imagelab.NodeStatus, error)
	status() (imagelab.Status, error)
	printEnvironment() error
	// do carries out a fault or a part of a drill, and returns the text for the user.
	do(verb supervisor.Verb, name string) (string, error)
	// remove asks first.
	remove() error
}

// onLab is [onCluster] for a command that acts on the lab of "lab up" if it has no directory.
func onLab(c *cobra.Command, arguments string) *cobra.Command {
	return onCluster(c, clusterUse{arguments: arguments, fallback: func([]string) fallback {
		if usesEnclosingLab(c) {
			return noFallback
		}
		return toFiles
	}})
}

// enclosingLab returns the directory of a lab that contains the working directory, unless the user has named another lab.
func enclosingLab(c *cobra.Command) clusterdir.Directory {
	enclosing := clusterdir.Enclosing()
	namesState := c.Flags().Changed("state") || os.Getenv(drill.StateVariable) != ""
	if enclosing == "" || namesState {
		return ""
	}
	if _, err := lab.Open(enclosing); err != nil {
		return ""
	}
	return enclosing
}

// refuseTwoLabs is for a command that must not guess whether the user means the enclosing lab or that of "lab up".
func refuseTwoLabs(c *cobra.Command) *cobra.Command {
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		if clusterOf(c).dir == "" && enclosingLab(c) != "" {
			return &usageError{c.CommandPath(), errors.New("there are two labs: name the directory, or pass --state for the other")}
		}
		return nil
	}
	return c
}

// usesEnclosingLab lets the lab of "lab up" come first, because only a directory can be named.
func usesEnclosingLab(c *cobra.Command) bool {
	enclosing := enclosingLab(c)
	if enclosing == "" {
		return false
	}
	state, err := supervisor.DefaultDir()
	if err != nil || !supervisor.Exists(state) {
		return true
	}
	sayTo(c.ErrOrStderr())(fmt.Sprintf("imagebuild: warning: this is the lab in %s; to use %s instead, name it as the first argument", state, enclosing))
	return false
}

// inLab returns the RunE of a command that takes at most one name after the directory.
func inLab(run func(c *cobra.Command, l labTarget, name string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		l, err := labOf(c)
		if err != nil {
			return err
		}
		return run(c, l, cmp.Or(args...))
	}
}

func labOf(c *cobra.Command) (labTarget, error) {
	dir := clusterOf(c).dir
	if dir == "" {
		state, err := labStateDir(c)
		return imageLab{c, state}, err
	}
	if c.Flags().Changed("state") {
		return nil, &usageError{c.CommandPath(), errors.New("--state does not apply, because DIR contains the lab")}
	}
	machines, err := lab.Open(dir)
	return directoryLab{c, dir, machines}, err
}

// selectLabNodes returns the node with a name, or all nodes for "".
func selectLabNodes(l labTarget, name string) ([]imagelab.NodeStatus, error) {
	all, err := l.nodes()
	if err != nil || name == "" {
		return all, err
	}
	i := slices.IndexFunc(all, func(n imagelab.NodeStatus) bool { return n.Name == name })
	if i < 0 {
		return nil, hints.With(fmt.Errorf("the lab has no node %q", name), "it has "+labNodeNames(all))
	}
	return all[i : i+1], nil
}

func labNodeNames(nodes []imagelab.NodeStatus) string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	return cmp.Or(strings.Join(names, ", "), "no machine")
}

// confirmInLab has an action confirmed, whose sentence ends with the node's name, or else with the names of all nodes.
func confirmInLab(c *cobra.Command, l labTarget, action, node string) error {
	return commandline.Confirm(c, func() (commandline.Plan, error) {
		nodes, err := selectLabNodes(l, node)
		plan := commandline.Plan{Record: c.ErrOrStderr()}
		plan.Step("%s %s.", action, labNodeNames(nodes))
		return plan, err
	})
}

func doInLab(c *cobra.Command, l labTarget, verb supervisor.Verb, name string) error {
	text, err := l.do(verb, name)
	if err != nil {
		return err
	}
	_, err = io.WriteString(c.OutOrStdout(), page.PrintableLines(text))
	return err
}
