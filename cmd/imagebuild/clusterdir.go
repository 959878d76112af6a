package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/safeurl"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/platform/aws"
	"github.com/strongroom/strongroom/internal/platform/azure"
	"github.com/strongroom/strongroom/internal/platform/baremetal"
	"github.com/strongroom/strongroom/internal/platform/gcp"
	"github.com/strongroom/strongroom/internal/platform/vm"
)

// platforms lists the places in which the cluster of a directory can run.
func platforms() []clusterdir.Platform {
	all := labPlatforms()
	all = append(all, baremetal.Platform{}, vm.Platform{})
	all = append(all, aws.Platform(), gcp.Platform(), azure.Platform())
	return all
}

// oneDirectory validates the arguments of a command that takes exactly one directory.
func oneDirectory(c *cobra.Command, args []string) error {
	if len(args) == 0 || args[0] == "" {
		return &usageError{c.CommandPath(), errors.New("name one directory, such as prod")}
	}
	return nothingAfterDirectory(c, args[1:])
}

func nothingAfterDirectory(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return &usageError{c.CommandPath(), fmt.Errorf("unexpected argument %q: name one directory, and give each flag one value", args[0])}
	}
	return nil
}

// checkIdentityFlag keeps an unset variable in a script from selecting the default key.
func checkIdentityFlag(c *cobra.Command) error {
	if flag := c.Flag("identity"); flag != nil && flag.Changed && flag.Value.String() == "" {
		return &usageError{c.CommandPath(), errors.New("--identity is empty")}
	}
	return nil
}

func sayTo(w io.Writer) func(string) {
	return func(sentence string) { fmt.Fprintln(w, page.PrintableLines(safeurl.Text(sentence))) }
}

// sayWithNames is [sayTo] for sentences that may be about nodes.
func sayWithNames(c *cobra.Command, w io.Writer) func(string) {
	return func(sentence string) { sayTo(w)(withNames(c, sentence)) }
}

// withNames replaces the ids and the addresses of nodes in a message by the names of their machines.
func withNames(c *cobra.Command, message string) string {
	return commandline.NamesOf(c).Replace(message)
}

// startKeys lets every command, and Packer's plugin, read the encrypted files of a directory.
func startKeys(ctx context.Context, stderr io.Writer) error {
	return keyfile.Start(holder.NewIdentity("", terminalUI(ctx, sayTo(stderr))).Keys)
}
