// Package commandline holds what the command lines of hostcheck and imagebuild share: groups in the help, suggestions
// after a typing mistake, the flag --format, old spellings, and the plan and the question before a change.
package commandline

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/agext/levenshtein"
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
	PrepareHelp(root)
	resolveOldNames(root)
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

// unknownCommand suggests the commands below c whose name Resembles the word, or that list it in SuggestFor.
func unknownCommand(c *cobra.Command, word string) error {
	var similar []string
	for level := c.Commands(); len(level) > 0 && len(similar) == 0; {
		var below []*cobra.Command
		for _, candidate := range level {
			if !candidate.IsAvailableCommand() {
				continue
			}
			if Resembles(word, candidate.Name()) || slices.Contains(candidate.SuggestFor, strings.ToLower(word)) {
				similar = append(similar, `"`+candidate.CommandPath()+`"`)
			}
			below = append(below, candidate.Commands()...)
		}
		isExact := func(path string) bool { return strings.HasSuffix(path, " "+word+`"`) }
		if slices.ContainsFunc(similar, isExact) { // only its parent was left out
			similar = slices.DeleteFunc(similar, func(path string) bool { return !isExact(path) })
		}
		level = below
	}
	return mistake(c, fmt.Errorf("unknown command %q for %q", word, c.CommandPath()), similar)
}

// Resembles reports whether a word is the start of a name, or the name with a slip of the fingers. A short word may
// differ by one letter only, because two changes turn it into almost any other.
func Resembles(word, name string) bool {
	word = strings.ToLower(word)
	slips := 1
	if len(word) > 4 {
		slips = 2
	}
	return len(word) > 1 && strings.HasPrefix(name, word) || levenshtein.Distance(word, name, nil) <= slips
}

func mistake(c *cobra.Command, err error, similar []string) error {
	if len(similar) > 0 {
		err = hints.With(err, "did you mean "+strings.Join(similar, " or ")+"?")
	}
	return &Mistake{hints.With(err, c.CommandPath()+" --help")}
}
