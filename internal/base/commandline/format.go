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
	value string
	known []string
}

// Register adds the flag to a command. The first of the known formats is the default.
func (f *Format) Register(c *cobra.Command, known ...string) {
	f.known = known
	last := len(known) - 1
	c.Flags().StringVar(&f.value, "format", known[0],
		"write the result in this `FORMAT`: "+strings.Join(known[:last], ", ")+" or "+known[last])
	Complete(c, "format", known...)
}

// Get returns the chosen format. An error is a mistake on the command line.
func (f *Format) Get() (string, error) {
	switch {
	case slices.Contains(f.known, f.value):
		return f.value, nil
	case len(f.known) == 2:
		return "", fmt.Errorf("--format: %q is neither %s nor %s", f.value, f.known[0], f.known[1])
	default:
		return "", fmt.Errorf("--format: %q is not one of %s", f.value, strings.Join(f.known, ", "))
	}
}

// WriteJSON writes a result as indented JSON.
func WriteJSON(w io.Writer, result any) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(result)
}
