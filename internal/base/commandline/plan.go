package commandline

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/alias"
	"github.com/strongroom/strongroom/internal/base/page"
)

// Plan is what a command is about to change. It names the real targets.
type Plan struct {
	Text     string // complete, printable lines that precede the steps, such as a table
	Steps    []string
	Warnings []string
	// StepsDone counts the steps of the command's earlier plans, after which this one goes on counting.
	StepsDone int

	// Document is the preview in the format JSON. If it is nil, the preview contains the steps and the warnings.
	Document any
	// Record receives the plan of a real run, even if the question is asked elsewhere. It may be nil.
	Record io.Writer
	// Recheck has the plan made again after a person has answered, and refuses if its steps differ, or the text of a plan
	// without steps. It is for changes that rely on what was seen before the question.
	Recheck bool
	// Cluster is the name that a person must type instead of yes. It may be empty.
	Cluster string
}

// Step adds a step.
func (p *Plan) Step(format string, args ...any) {
	p.Steps = append(p.Steps, fmt.Sprintf(format, args...))
}

// Warn adds a warning.
func (p *Plan) Warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// String returns the plan for people.
func (p Plan) String() string {
	var b strings.Builder
	b.WriteString(p.Text)
	if len(p.Steps) > 0 && p.StepsDone > 0 {
		b.WriteString("The next steps could only be planned now.\n")
	}
	if len(p.Steps) > 0 {
		b.WriteString("Plan:\n")
	}
	for i, step := range p.Steps {
		fmt.Fprintf(&b, "  %d. %s\n", p.StepsDone+i+1, page.Printable(step))
	}
	for _, warning := range p.Warnings {
		fmt.Fprintln(&b, "Warning:", page.Printable(warning))
	}
	return b.String()
}

// withNames returns the plan with the names of the nodes. Its text may be aligned, and stays as it is.
func (p Plan) withNames(c *cobra.Command) string {
	text := p.Text
	p.Text = ""
	return text + NamesOf(c).Replace(p.String())
}

// NamesOf returns the names of the nodes that a command has met so far. It may return nil.
func NamesOf(c *cobra.Command) *alias.Table {
	if c.Context() == nil {
		return nil
	}
	return alias.From(c.Context())
}

// changes returns the part of the plan that must still hold after the answer. Tables and warnings may quote errors,
// which differ at each attempt.
func (p Plan) changes() string {
	if len(p.Steps) == 0 {
		return p.Text
	}
	return strings.Join(p.Steps, "\n")
}

// preview writes the plan as the result of the command.
func (p Plan) preview(c *cobra.Command) error {
	if format, _ := c.Flags().GetString("format"); format != JSON {
		_, err := fmt.Fprint(c.OutOrStdout(), p.withNames(c))
		return err
	}
	if p.Document != nil {
		return WriteJSON(c.OutOrStdout(), p.Document)
	}
	return WriteJSON(c.OutOrStdout(), map[string]any{
		"schema":   "strongroom.plan/v1",
		"plan":     append([]string{}, p.Steps...),
		"warnings": append([]string{}, p.Warnings...),
	})
}
