package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/platform/lab"
)

// onLab is [onCluster] for a command that finds its directory with [labOf] if none is named.
func onLab(c *cobra.Command, arguments string) *cobra.Command {
	return onCluster(c, clusterUse{arguments: arguments, fallback: always(toFiles)})
}

// inLab returns the RunE of a command that takes at most one name after the directory.
func inLab(run func(c *cobra.Command, l lab.Lab, name string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		l, err := labOf(c)
		if err != nil {
			return err
		}
		return run(c, l, cmp.Or(args...))
	}
}

// labOf opens the lab of a command, and makes it the command's cluster.
func labOf(c *cobra.Command) (_ lab.Lab, err error) {
	cluster := clusterOf(c)
	switch {
	case !cluster.isNamed:
		cluster.dir, err = findLab(c)
	case c.Flags().Changed("state"):
		err = &usageError{c.CommandPath(), errors.New("--state does not apply, because DIR contains the lab")}
	}
	if err != nil {
		return lab.Lab{}, err
	}
	return lab.Open(cluster.dir)
}

// findLab prefers the lab of "lab up" to the one around the working directory, because that one is easier to name.
func findLab(c *cobra.Command) (clusterdir.Directory, error) {
	ofImage, err := directoryOfLabUp(c)
	enclosing := enclosingLab(c)
	isUp := err == nil && bake.IsGiven(ofImage)
	switch {
	case isUp && (enclosing == "" || enclosing == ofImage):
		return ofImage, nil
	case isUp && c.Name() == "remove":
		return "", &usageError{c.CommandPath(), errors.New("there are two labs: name the directory, or pass --state for the other")}
	case isUp:
		sayTo(c.ErrOrStderr())(fmt.Sprintf("imagebuild: warning: this is the lab in %s; to use %s instead, name it as the first argument", ofImage, enclosing))
		return ofImage, nil
	case enclosing != "":
		return enclosing, nil
	case err != nil:
		return "", err
	}
	return "", hints.With(fmt.Errorf("no lab is up in %s", filepath.Dir(string(ofImage))),
		"`imagebuild lab up out/image`, or name the directory of a cluster as the first argument")
}

// enclosingLab returns the directory of a lab that contains the working directory, unless --state names another lab.
func enclosingLab(c *cobra.Command) clusterdir.Directory {
	enclosing := clusterdir.Enclosing()
	if enclosing == "" || c.Flags().Changed("state") {
		return ""
	}
	if _, err := lab.Open(enclosing); err != nil {
		return ""
	}
	return enclosing
}

// directoryOfLabUp is not in the working directory by default, where its disks could end up in a repository.
func directoryOfLabUp(c *cobra.Command) (clusterdir.Directory, error) {
	const name = "image-lab"
	if state := flagValue(c, "state"); state != "" {
		path, err := filepath.Abs(filepath.Join(state, name))
		return clusterdir.Directory(path), err
	}
	states := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(states) { // The XDG specification has relative paths ignored.
		home, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("find the lab's state directory: %w", err)
		}
		states = filepath.Join(home, ".local", "state")
	}
	return clusterdir.Directory(filepath.Join(states, "strongroom", "lab", name)), nil
}
