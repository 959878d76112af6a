package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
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

// oneDirectory validates the arguments of a command that takes the directory of a cluster.
func oneDirectory(c *cobra.Command, args []string) error {
	if len(args) > 1 {
		return &usageError{c.CommandPath(), fmt.Errorf("unexpected argument %q: name one directory, and give each flag one value", args[1])}
	}
	if len(args) == 0 || args[0] == "" {
		return &usageError{c.CommandPath(), errors.New("name one directory, such as prod")}
	}
	return nil
}

// roadFlags say who uses the directory of a cluster.
type roadFlags struct {
	identity, contextFile string
}

func (f *roadFlags) register(c *cobra.Command) {
	identityFlag(c, &f.identity)
	contextFileFlag(c, &f.contextFile)
}

// open checks the directory before it may ask for a passphrase.
func (f *roadFlags) open(c *cobra.Command, dir string) (*clusterdir.Run, error) {
	site, err := clusterdir.Directory(dir).Open(platforms())
	if err != nil {
		return nil, err
	}
	r, _, err := f.enter(c, clusterdir.Directory(dir), site)
	return r, err
}

func (f *roadFlags) enter(c *cobra.Command, dir clusterdir.Directory, site clusterdir.Provider) (*clusterdir.Run, *credentials.Access, error) {
	if err := checkIdentityFlag(c); err != nil {
		return nil, nil, err
	}
	program, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	display := progress.New(c.ErrOrStderr())
	say := sayTo(display)
	ui := terminalUI(c.Context(), say)
	pauseDuringQuestions(display, ui)
	person, err := credentials.Open(dir, holder.NewIdentity(f.identity, ui))
	if err != nil {
		return nil, nil, err
	}
	person.ContextFile = f.contextFile
	return &clusterdir.Run{Dir: dir, Provider: site, Access: person, Program: program, Say: say, Output: display, Progress: display}, person, nil
}

// checkIdentityFlag keeps an unset variable in a script from selecting the default key.
func checkIdentityFlag(c *cobra.Command) error {
	if flag := c.Flag("identity"); flag.Changed && flag.Value.String() == "" {
		return &usageError{c.CommandPath(), errors.New("--identity is empty")}
	}
	return nil
}

func sayTo(w io.Writer) func(string) {
	return func(sentence string) { fmt.Fprintln(w, page.PrintableLines(sentence)) }
}

// startKeys lets every command, and Packer's plugin, read the encrypted files of a directory.
func startKeys(ctx context.Context, stderr io.Writer) error {
	return keyfile.Start(holder.NewIdentity("", terminalUI(ctx, sayTo(stderr))).Keys)
}
