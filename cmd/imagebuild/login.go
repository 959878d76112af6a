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
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
)

func newLoginCommand() *cobra.Command {
	var format *string
	c := &cobra.Command{
		Use:   "login DIR",
		Short: "Print the environment for the cluster of a directory, with a token",
		Long: `login prints commands for sh, bash, zsh and fish that point the server's client at the cluster of a directory.
They use the address of a node, so the cluster's name need not resolve yet. For a lab, they use a port on 127.0.0.1.
If PATH lacks the server's program, and this computer has the verified one, they add it. If HTTPS_PROXY is set, they add
the nodes to NO_PROXY. The other commands of imagebuild take DIR, and need no login.

An admin also gets a token, and $` + credentials.BreakGlassVariable + ` for "rekey start --login". A provisioner gets a token for
Terraform: see "imagebuild help ci-login". Anybody else gets no token, and nobody does while the cluster is sealed.
The commands remove the variables of an earlier login, even if this one fails.`,
		Example: `  eval "$(imagebuild login prod)"; vault status`,
		Args:    nothingAfterDirectory,
		RunE: func(c *cobra.Command, _ []string) error {
			variables, err := loginVariables(c)
			return errors.Join(err, printEnvironment(c.OutOrStdout(), *format, variables))
		},
	}
	onCluster(c, clusterUse{})
	format = formatFlag(c, textOrJSON)
	logOutOnMistakes(c)
	return c
}

// logOutOnMistakes ends the earlier login if the command line is invalid, because eval ignores the exit status.
func logOutOnMistakes(c *cobra.Command) {
	logOut := func(mistake error) error {
		if mistake == nil {
			return nil
		}
		return errors.Join(mistake, printEnvironment(c.OutOrStdout(), c.Flag("format").Value.String(), nil))
	}
	checkArguments := c.Args
	checkFormat := c.PreRunE
	c.Args = func(c *cobra.Command, args []string) error { return logOut(checkArguments(c, args)) }
	c.PreRunE = func(c *cobra.Command, args []string) error { return logOut(checkFormat(c, args)) }
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error { return logOut(c.Parent().FlagErrorFunc()(c, err)) })
}

// loginVariables may return variables with an error.
func loginVariables(c *cobra.Command) ([]string, error) {
	cluster := clusterOf(c)
	v, err := cluster.observe()
	if err != nil {
		return nil, err
	}
	shell, err := cluster.access.Shell(c.Context(), v)
	if err != nil {
		return shell.Variables, err
	}
	cluster.run.Say(shell.Note)
	if address := v.ClientURL(cluster.run.Provider.Cluster()); address != "" {
		cluster.run.Say("This shell trusts the cluster's CA. Clients that trust your own CA connect to " + address + ".")
	}
	name, program := bake.PresentServer(c.Context(), cluster.dir)
	if program == "" {
		return shell.Variables, nil
	}
	folder, err := cluster.access.Link(name, program)
	if err != nil {
		return shell.Variables, err
	}
	path := append(filepath.SplitList(os.Getenv("PATH")), folder)
	return append(shell.Variables, "PATH="+strings.Join(path, string(os.PathListSeparator))), nil
}

// removeVariable works in fish as in the POSIX shells, because nothing shows reliably which shell will read it. fish has
// no unset. Its universal variables belong to all of the user's shells, so the second line only hides such a value.
const removeVariable = `command -v unset >/dev/null && unset %[1]s || set -e -g %[1]s
! printenv %[1]s >/dev/null || export %[1]s=
`

func printEnvironment(w io.Writer, format string, variables []string) error {
	var script strings.Builder
	unset := []string{}
	for _, name := range credentials.Superseded() {
		if _, isSet := os.LookupEnv(name); isSet {
			unset = append(unset, name)
			fmt.Fprintf(&script, removeVariable, name)
		}
	}
	set := map[string]string{}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		set[name] = value
		fmt.Fprintf(&script, "export %s=%s\n", name, hints.Quote(value))
	}
	if format == commandline.JSON {
		return commandline.WriteJSON(w, map[string]any{"unset": unset, "set": set})
	}
	_, err := io.WriteString(w, script.String())
	return err
}
