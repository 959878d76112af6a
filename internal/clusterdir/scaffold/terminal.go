package scaffold

import (
	"fmt"
	"strings"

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

// ask repeats a question until the answer is valid. A list has one value on each line, and ends with an empty line.
func ask(t Terminal, q clusterdir.Question, earlier clusterdir.Settings, proposed []string) ([]string, error) {
	prompt := firstPrompt(q, proposed)
	var values []string
	for {
		line, err := t.Ask(prompt+":", q.Secret)
		if err != nil {
			return nil, fmt.Errorf("--%s got no answer, so nothing was written: %w", q.Flag, err)
		}
		if !q.Secret {
			line = expandHome(strings.TrimSpace(line))
		}
		if line == "" && len(values) > 0 {
			return values, nil
		}
		if line == "" && (q.Optional || len(proposed) > 0) {
			return proposed, nil
		}
		err = check(q, line)
		if err == nil && q.Fits != nil {
			err = q.Fits(earlier, line)
		}
		if err != nil {
			t.Say("  " + err.Error())
			continue
		}
		values = append(values, line)
		if !q.Repeated {
			return values, nil
		}
		prompt = "  Another one [Enter for no more]"
	}
}
