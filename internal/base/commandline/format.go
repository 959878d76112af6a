package commandline

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// The formats that most commands write.
const (
	Text = "text"
	JSON = "json"
)

// Format is the flag --format of one command.
type Format struct {
	command *cobra.Command
	value   string
	known   []string
	aliases []string
}

// Register adds the flag to a command. The first of the known formats is the default.
func (f *Format) Register(c *cobra.Command, known ...string) {
	f.command, f.known = c, known
	last := len(known) - 1
	c.Flags().StringVar(&f.value, "format", known[0],
		"write the result in this `FORMAT`: "+strings.Join(known[:last], ", ")+" or "+known[last])
	Complete(c, "format", known...)
}

// Alias adds a flag with the name of a format, such as --json, for the commands that were released with one.
func (f *Format) Alias(format string) {
	f.aliases = append(f.aliases, format)
	f.command.Flags().Bool(format, false, "the same as --format "+format)
	OldFlag(f.command, format, "--format "+format)
}

// Get returns the chosen format. An error is a mistake on the command line.
func (f *Format) Get() (string, error) {
	switch {
	case slices.Contains(f.known, f.value):
	case len(f.known) == 2:
		return "", fmt.Errorf("--format: %q is neither %s nor %s", f.value, f.known[0], f.known[1])
	default:
		return "", fmt.Errorf("--format: %q is not one of %s", f.value, strings.Join(f.known, ", "))
	}
	flags := f.command.Flags()
	format, chosenBy := f.value, ""
	if flags.Changed("format") {
		chosenBy = "--format " + f.value
	}
	for _, alias := range f.aliases {
		if set, _ := flags.GetBool(alias); !set {
			continue
		}
		if chosenBy != "" && alias != format {
			return "", fmt.Errorf("%s and --%s are mutually exclusive", chosenBy, alias)
		}
		format, chosenBy = alias, "--"+alias
	}
	return format, nil
}

// WriteJSON writes a result as indented JSON.
func WriteJSON(w io.Writer, result any) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(result)
}
