package scaffold

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// reopen shows a mistake and the answers, and forgets the one answer that a person chooses.
func (v *interview) reopen(questions []clusterdir.Question, mistake error) error {
	var flags []string
	v.Terminal.Say("Your answers so far:")
	for _, q := range questions {
		if a, isAnswered := v.answers[q.Flag]; isAnswered {
			flags = append(flags, q.Flag)
			v.Terminal.Say(fmt.Sprintf("  %-24s %s", q.Flag, a))
		}
	}
	v.Terminal.Say(hints.Render(mistake))

	which := clusterdir.Question{Prompt: "Answer to change, by its flag", Check: oneOf(flags...),
		Clean: func(flag string) string { return strings.TrimLeft(flag, "-") }}
	chosen, err := ask(v.Terminal, which, clusterdir.Settings{}, suspect(mistake, flags))
	if err != nil {
		return FlagError{mistake}
	}
	delete(v.answers, chosen.values[0])
	return nil
}

// suspect proposes the flag that a mistake names, if it is one of some flags.
func suspect(mistake error, flags []string) []string {
	wrong, _ := errors.AsType[clusterdir.AnswerError](mistake)
	unused, _ := errors.AsType[unusedFlags](mistake)
	flag := cmp.Or(wrong.Flag, cmp.Or(unused...))
	if !slices.Contains(flags, flag) {
		return nil
	}
	return []string{flag}
}

func (a answer) String() string {
	if a.isSecret {
		return "(not shown)"
	}
	return strings.Join(a.values, ", ")
}

// showAnswers prints a command line with what a person has typed, except for secrets.
func (v *interview) showAnswers() {
	if !v.hasAsked {
		return
	}
	var arguments []string
	for _, f := range Flags(v.Platforms) {
		for _, value := range v.argumentsOf(f.Name) {
			arguments = append(arguments, "--"+f.Name, value)
		}
	}
	v.Terminal.Say("This command has your answers so far, except for secrets:\n  " + v.Dir.Command("init", arguments...))
}

// argumentsOf leaves out a flag that was refused, because it may contain a secret in the wrong place.
func (v *interview) argumentsOf(flag string) []string {
	switch a, isAnswered := v.answers[flag]; {
	case !isAnswered, a.isTyped && a.isSecret:
		return nil
	case a.isTyped:
		return a.values
	}
	return v.Flags[flag]
}
