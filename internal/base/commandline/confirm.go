package commandline

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// ErrPreviewed ends a command that has only printed its plan. [Execute] turns it into success.
var ErrPreviewed = errors.New("only the plan was printed")

// Confirm returns nil if a command that was declared with [Changes] may make its changes. It asks on a terminal, and
// requires --yes without one. The command must return any other result, which it may wrap. makePlan must change nothing.
func Confirm(c *cobra.Command, makePlan func() (Plan, error)) error {
	if !NeedsConfirmation(c) && !DryRun(c) {
		return nil
	}
	plan, err := makePlan()
	if err != nil {
		return err
	}
	if DryRun(c) {
		if err := plan.preview(c); err != nil {
			return err
		}
		return ErrPreviewed
	}
	if isTerminal(c.InOrStdin()) {
		return confirmOnTerminal(c, plan, makePlan)
	}

	fmt.Fprint(cmp.Or(plan.Record, c.ErrOrStderr()), plan.withNames(c))
	if Agreed(c) {
		return nil
	}
	return hints.With(errors.New("not confirmed, because standard input is not a terminal, so nothing was changed"),
		"pass --yes to carry out this plan")
}

func confirmOnTerminal(c *cobra.Command, plan Plan, makePlan func() (Plan, error)) error {
	asks := !Agreed(c)
	screen := c.ErrOrStderr()
	if asks {
		var closeScreen func()
		screen, closeScreen = screenOf(c)
		defer closeScreen()
	}
	if isTerminal(plan.Record) {
		screen = plan.Record
	}
	fmt.Fprint(screen, plan.withNames(c))
	if asks {
		if err := ask(c, screen, plan); err != nil {
			return err
		}
		if err := recheck(plan, makePlan); err != nil {
			return err
		}
	}
	// The record follows the answer, because a pipe to tee would print it below the question.
	if plan.Record != nil && plan.Record != screen {
		fmt.Fprint(plan.Record, plan.withNames(c))
	}
	return nil
}

// screenOf returns where a person sees a question. One in a log file would look like a command that hangs.
func screenOf(c *cobra.Command) (screen io.Writer, closeScreen func()) {
	if !isTerminal(c.ErrOrStderr()) {
		if tty, err := os.OpenFile("/dev/tty", os.O_WRONLY, 0); err == nil {
			return tty, func() { tty.Close() }
		}
	}
	return c.ErrOrStderr(), func() {}
}

// ConfirmPlan is [Confirm] for a plan that has been made already.
func ConfirmPlan(c *cobra.Command, plan Plan) error {
	return Confirm(c, func() (Plan, error) { return plan, nil })
}

// maxAnswer is the longest line that a terminal delivers.
const maxAnswer = 4096

// question returns what a person is asked to type, the answer that confirms, and the hint after any other answer.
func (p Plan) question() (asked, answer, hint string) {
	if p.Cluster == "" {
		return "yes", "yes", "type yes, or pass --yes"
	}
	return "the cluster's name", p.Cluster, "type " + p.Cluster
}

func ask(c *cobra.Command, screen io.Writer, plan Plan) error {
	asked, confirming, hint := plan.question()
	fmt.Fprintf(screen, "Type %s to continue: ", asked)
	answer, err := readAnswer(c, screen)
	if err == nil && answer != confirming {
		return hints.With(errors.New("not confirmed, so nothing was changed"), hint)
	}
	return err
}

func readAnswer(c *cobra.Command, screen io.Writer) (string, error) {
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(io.LimitReader(c.InOrStdin(), maxAnswer)).ReadString('\n')
		answer <- line
	}()
	var line string
	select {
	case <-c.Context().Done():
	case line = <-answer:
	}
	if !strings.HasSuffix(line, "\n") { // The terminal has echoed no line break.
		fmt.Fprintln(screen)
	}
	if c.Context().Err() != nil {
		return "", errors.New("interrupted, so nothing was changed")
	}
	return strings.TrimSpace(line), nil
}

func recheck(confirmed Plan, makePlan func() (Plan, error)) error {
	if !confirmed.Recheck {
		return nil
	}
	now, err := makePlan()
	if err != nil {
		return err
	}
	if now.changes() != confirmed.changes() {
		return hints.With(errors.New("the plan is no longer the one that you have confirmed, so nothing was changed"),
			"run the command again")
	}
	return nil
}

func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
