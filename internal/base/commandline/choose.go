package commandline

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
)

// Choose asks a person to type one of the answers. If nobody can be asked, or with --yes or --dry-run, it returns the first
// one, which must do no harm.
func Choose(c *cobra.Command, question string, answers ...string) (string, error) {
	if !isTerminal(c.InOrStdin()) || Agreed(c) || DryRun(c) {
		return answers[0], nil
	}
	screen, closeScreen := screenOf(c)
	defer closeScreen()
	choice := strings.Join(answers, " or ")
	fmt.Fprintf(screen, "%s\nType %s: ", page.PrintableLines(question), choice)
	answer, err := readAnswer(c, screen)
	if err == nil && !slices.Contains(answers, answer) {
		return "", hints.With(errors.New("not answered, so nothing was changed"), "type "+choice)
	}
	return answer, err
}
