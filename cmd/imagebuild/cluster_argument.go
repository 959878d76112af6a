package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
)

// This file decides which cluster a command acts on. docs/reference/command-line.md states the rule.

// fallback is what a command line uses if there is no directory of a cluster.
type fallback int

const (
	toContext   fallback = 1 << iota // a context of the operator's API
	toVariables                      // Vault's environment variables
	toFiles                          // only the files or the URL that it names
	// noFallback means that the command line is incomplete without a directory.
	noFallback fallback = 0
)

// clusterUse describes how a command acts on a cluster.
type clusterUse struct {
	// arguments follow [DIR] in the usage line.
	arguments string
	// fallback is nil if the command always requires a directory.
	fallback func(args []string) fallback
	// claims reports whether the first argument is the command's own, even if a cluster's directory has that name. It may be nil.
	claims func(args []string) bool
	// onlyDirectory is set for a command whose only argument is DIR.
	onlyDirectory bool
}

func always(f fallback) func([]string) fallback { return func([]string) fallback { return f } }

// withArgument is for a command that requires an argument unless a directory supplies it.
func withArgument(f fallback) func([]string) fallback {
	return func(args []string) fallback {
		if len(args) == 0 {
			return noFallback
		}
		return f
	}
}

// onClusterKey is the annotation of the commands that were declared with [onCluster].
const onClusterKey = "strongroom.on-cluster"

// onCluster lets a complete command take the directory of a cluster as its first argument. The command's Args, checks and
// RunE get the remaining arguments, and reach the cluster through [clusterOf].
func onCluster(c *cobra.Command, use clusterUse) *cobra.Command {
	use.onlyDirectory = use.arguments == "" && strings.Contains(c.Use, "DIR")
	c.Use = strings.TrimSpace(c.Name() + " [DIR] " + use.arguments)
	if c.Annotations == nil {
		c.Annotations = map[string]string{}
	}
	c.Annotations[onClusterKey] = "true"
	if c.Flags().Lookup("identity") == nil {
		identityFlag(c, new(string))
	}
	if c.Flags().Lookup("context-file") == nil {
		contextFileFlag(c, new(string))
	}
	validate := c.Args
	check := c.PreRunE
	run := c.RunE
	var remaining []string
	c.Args = func(c *cobra.Command, args []string) error {
		cluster, err := use.choose(c, args)
		if err != nil {
			return &usageError{c.CommandPath(), err}
		}
		c.SetContext(context.WithValue(c.Context(), connectionKey{}, cluster))
		remaining = args
		if cluster.isNamed {
			remaining = args[1:]
		}
		if validate == nil {
			return nil
		}
		err = validate(c, remaining)
		mayBeMistyped := use.arguments == "" && len(args) > 0 && !cluster.isNamed
		if err != nil && mayBeMistyped {
			return hints.With(err, "DIR must be a directory that imagebuild init has written")
		}
		return err
	}
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		if err := use.supplyImage(c); err != nil || check == nil {
			return err
		}
		return check(c, remaining)
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		defer clusterOf(c).close()
		return run(c, remaining)
	}
	return c
}

// supplyImage makes the directory's image the default of a command that takes IMAGE as an argument or with --image.
func (use clusterUse) supplyImage(c *cobra.Command) error {
	dir := cmp.Or(clusterOf(c).dir, clusterOf(c).namesFrom)
	flag := c.Flag("image")
	takesImage := flag != nil && strings.Contains(use.arguments, "IMAGE")
	if dir == "" || !takesImage || flag.Changed {
		return nil
	}
	return flag.Value.Set(dir.Path(clusterdir.ImageDir))
}

// onNodes is [onCluster] for a command that uses only the operator's API, and whose Use names its other arguments.
func onNodes(c *cobra.Command) *cobra.Command {
	_, arguments, _ := strings.Cut(c.Use, " ")
	return onCluster(c, clusterUse{arguments: strings.TrimPrefix(arguments, "[DIR]"), fallback: always(toContext)})
}

// argsLenAtDash is [cobra.Command.ArgsLenAtDash] for the arguments that remain after the directory.
func argsLenAtDash(c *cobra.Command) int {
	at := c.ArgsLenAtDash()
	if at > 0 && clusterOf(c).isNamed {
		return at - 1
	}
	return at
}

// choose prefers the command line to the shell, and the shell to the working directory.
func (use clusterUse) choose(c *cobra.Command, args []string) (*connection, error) {
	flag := selectingFlag(c)
	if use.namesDirectory(c, args) {
		if flag != "" {
			return nil, fmt.Errorf("a directory has its own %s, so leave --%[1]s out", flag)
		}
		return &connection{command: c, dir: clusterdir.Directory(args[0]), isNamed: true}, nil
	}
	enclosing := clusterdir.Enclosing()
	if use.fallback == nil {
		if enclosing == "" {
			return nil, errors.New("name one directory, such as prod, or run the command inside it")
		}
		return &connection{command: c, dir: enclosing}, nil
	}
	otherwise := use.fallback(args)
	namesContexts := otherwise&toContext != 0 && c.Flags().Changed("context-file")
	if enclosing == "" || namesContexts || flag != "" || otherwise == toFiles {
		return &connection{command: c}, nil
	}
	selected := selectedByShell(c, otherwise)
	if len(selected) == 0 {
		return &connection{command: c, dir: enclosing}, nil
	}
	return followShell(c, selected, enclosing), nil
}

func (use clusterUse) namesDirectory(c *cobra.Command, args []string) bool {
	isUsersCommand := strings.Contains(use.arguments, "-- COMMAND") && c.ArgsLenAtDash() == 0
	switch {
	case len(args) == 0 || args[0] == "" || isUsersCommand:
		return false
	case use.claims != nil && use.claims(args):
		return false
	case use.fallback == nil, use.onlyDirectory:
		return true // Opening it explains what is wrong with it.
	}
	return clusterdir.Is(args[0])
}

// selectingFlag returns the flag with which the command line selects a cluster, or "".
func selectingFlag(c *cobra.Command) string {
	for _, name := range []string{"context", "inventory"} {
		if c.Flags().Changed(name) {
			return name
		}
	}
	return ""
}

func selectedByShell(c *cobra.Command, f fallback) []*credentials.Selection {
	var selected []*credentials.Selection
	if f&toContext != 0 {
		selected = append(selected, credentials.SelectedContext(flagValue(c, "context-file")))
	}
	if f&toVariables != 0 {
		selected = append(selected, credentials.SelectedServer(usesOwnToken(c)))
	}
	return slices.DeleteFunc(selected, func(s *credentials.Selection) bool { return s == nil })
}

// followShell is for a command inside a directory whose shell has selected a cluster too. If they differ, it only
// warns, because such command lines have always meant the shell's cluster.
func followShell(c *cobra.Command, selected []*credentials.Selection, enclosing clusterdir.Directory) *connection {
	cluster := &connection{command: c, namesFrom: enclosing}
	for _, s := range selected {
		if s.IsClusterOf(enclosing) {
			continue
		}
		cluster.namesFrom = ""
		warning := fmt.Sprintf("%s selects the cluster; to use %s instead, name it as the first argument", s.By, enclosing)
		printErrLine(c, "imagebuild: warning: "+page.Printable(warning))
	}
	return cluster
}

// flagValue returns "" for a flag that the command lacks.
func flagValue(c *cobra.Command, name string) string {
	value, _ := c.Flags().GetString(name)
	return value
}
