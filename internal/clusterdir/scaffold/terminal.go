package scaffold

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Terminal is where a person answers.
type Terminal interface {
	// Ask returns one line. It does not show a secret one.
	Ask(prompt string, secret bool) (string, error)
	Say(sentence string)
}

// firstPrompt ends with what an empty answer means. A question may explain that at its end, as "(none: MEANING)".
func firstPrompt(q clusterdir.Question, proposed []string) string {
	question, meaning, isExplained := strings.Cut(q.Prompt, " (none: ")
	switch {
	case len(proposed) > 0:
		return question + " [" + strings.Join(proposed, ", ") + "]"
	case isExplained:
		return question + " [Enter: " + strings.TrimSuffix(meaning, ")") + "]"
	case q.Optional:
		return question + " [Enter for none]"
	}
	return question
}

// ask repeats a question until the answer is valid. A list ends with an empty line. If the input ends, the answer contains
// the values so far.
func ask(t Terminal, q clusterdir.Question, earlier clusterdir.Settings, proposed []string) (answer, error) {
	prompt := firstPrompt(q, proposed)
	a := answer{isTyped: true, isSecret: q.Secret}
	for {
		line, err := t.Ask(prompt+":", q.Secret)
		if err != nil {
			return a, fmt.Errorf("--%s got no answer, so nothing was written: %w", q.Flag, err)
		}
		if !q.Secret {
			line = unquote(text.Trim(line))
		}
		if line == "" && len(a.values) > 0 {
			return a, nil
		}
		if line == "" && (q.Optional || len(proposed) > 0) {
			a.values = proposed
			a.isProposal = true
			return a, nil
		}
		values, err := readLine(q, line)
		values = slices.Concat(a.values, values)
		if err == nil {
			err = fits(q, earlier, values)
		}
		if err != nil {
			t.Say("  " + hints.Render(err))
			continue
		}
		a.values = values
		isEnough := q.Enough != nil && q.Enough(earlier, values)
		if !q.Repeated || isEnough {
			return a, nil
		}
		prompt = "  Another one [Enter for no more]"
	}
}

// readLine takes one value, or a list like that of a proposal.
func readLine(q clusterdir.Question, line string) ([]string, error) {
	value := line
	if !q.Secret {
		value = clean(q, line)
	}
	err := check(q, value)
	if err == nil {
		return []string{value}, nil
	}
	if values := splitList(q, line); values != nil {
		return values, nil
	}
	return nil, err
}

// quoted matches "VALUE" and NAME="VALUE", as file managers and the habits of a shell produce them.
var quoted = regexp.MustCompile(`^([^="']+=)?(?:"([^"]*)"|'([^']*)')$`)

func unquote(line string) string { return quoted.ReplaceAllString(line, "$1$2$3") }
