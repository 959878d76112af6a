// Package commandline holds what the command lines of hostcheck and imagebuild share: groups in the help, suggestions
// after a typing mistake, the flags --format and --timeout, and the plan and the question before a change.
package commandline

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Mistake is an unknown command or an invalid flag. Its text ends with the hints.
type Mistake struct{ error }

func (m *Mistake) Unwrap() error { return m.error }

// Execute runs the command that the arguments of root select. It reports an unknown command or an invalid flag as a
// [Mistake], and suggests what may have been meant.
func Execute(ctx context.Context, root *cobra.Command) error {
	root.DisableSuggestions = true // cobra's own are indented with tabs, which we print as escapes
	root.SetFlagErrorFunc(flagMistake)
	c, err := root.ExecuteContextC(ctx)
	if errors.Is(err, ErrPreviewed) {
		return nil
	}
	var word string
	if err != nil && c.HasAvailableSubCommands() && !errors.As(err, new(*Mistake)) {
		// cobra has no type for this error.
		if n, _ := fmt.Sscanf(err.Error(), "unknown command %q", &word); n == 1 {
			return unknownCommand(c, word)
		}
	}
	return err
}

func flagMistake(c *cobra.Command, err error) error {
	// After a mistyped command, its flags are unknown too.
	if c.HasAvailableSubCommands() && c.Flags().NArg() > 0 {
		return unknownCommand(c, c.Flags().Arg(0))
	}
	var similar []string
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() == "" {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && Resembles(unknown.GetSpecifiedName(), f.Name) {
				similar = append(similar, "--"+f.Name)
			}
		})
	}
	return mistake(c, err, similar)
}

func mistake(c *cobra.Command, err error, similar []string) error {
	if len(similar) > 0 {
		err = hints.With(err, "did you mean "+strings.Join(similar, " or ")+"?")
	}
	return &Mistake{hints.With(err, c.CommandPath()+" --help")}
}
