package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/commandline"
)

// noArguments makes positional arguments a usage error.
func noArguments(c *cobra.Command, args []string) error {
	if isGroup := c.HasAvailableSubCommands() && c.Annotations[onClusterKey] == ""; isGroup {
		return cobra.NoArgs(c, args) // Its error gets the suggestions.
	}
	if len(args) > 0 {
		return &usageError{c.CommandPath(), fmt.Errorf("unexpected argument %q", args[0])}
	}
	return nil
}

// checkFlags adds a check of the command line, whose error is a usage error. The checks follow Args in their order, and precede
// RunE. They change nothing outside the program, and open neither files nor connections, because a test runs them for every call
// in the manual.
func checkFlags(c *cobra.Command, check cobra.PositionalArgs) {
	earlier := c.PreRunE
	c.PreRunE = func(c *cobra.Command, args []string) error {
		if earlier != nil {
			if err := earlier(c, args); err != nil {
				return err
			}
		}
		if err := check(c, args); err != nil {
			return &usageError{c.CommandPath(), err}
		}
		return nil
	}
}

// imageArgument stores the image that the arguments name in the variable of the flag --image. Without an
// argument the variable keeps its value.
func imageArgument(c *cobra.Command, args []string, image *string) error {
	switch {
	case len(args) == 0:
		return nil
	case len(args) > 1:
		return fmt.Errorf("want one image, got %d", len(args))
	case args[0] == "":
		return errors.New("the name of the image is empty")
	case c.Flags().Changed("image"):
		return fmt.Errorf("unexpected argument %q: --image already names the image", args[0])
	}
	*image = args[0]
	return nil
}

// optionalImage validates the arguments of a command that takes only an image.
func optionalImage(image *string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if err := imageArgument(c, args, image); err != nil {
			return &usageError{c.CommandPath(), err}
		}
		return nil
	}
}

// formatFlag registers --format, and returns the variable that contains the chosen format when the command runs. An
// unknown format is a usage error before the command does any work.
func formatFlag(c *cobra.Command, known []string) *string {
	var flag commandline.Format
	flag.Register(c, known...)
	format := new(string)
	checkFlags(c, func(*cobra.Command, []string) (err error) {
		*format, err = flag.Get()
		return err
	})
	return format
}

var textOrJSON = []string{commandline.Text, commandline.JSON}

func outputFlag(c *cobra.Command, file *string) {
	c.Flags().StringVarP(file, "output", "o", "", "write to `FILE` atomically instead of standard output")
}

// writeTo writes a result to the file of --output, or else to standard output.
func writeTo(c *cobra.Command, file string, write func(w io.Writer) error) error {
	if file == "" {
		return write(c.OutOrStdout())
	}
	return atomicfile.Write(file, 0o644, write)
}

// argumentOr returns the first argument, or a default if there is none.
func argumentOr(args []string, otherwise string) string {
	if len(args) == 0 {
		return otherwise
	}
	return args[0]
}
