package scaffold

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// FlagError says that the flags are wrong or incomplete.
type FlagError struct{ error }

func (e FlagError) Unwrap() error { return e.error }

// interview is one pass through the questions.
type interview struct {
	given    map[string][]string // by flag, with the values of secrets in place of their files
	terminal Terminal            // nil: nothing is asked

	settings clusterdir.Settings
	missing  []clusterdir.Question
	unused   []string // flags that other answers make meaningless
}

// choosePlatform comes first, because all other questions depend on it.
func (r Request) choosePlatform() (clusterdir.Platform, error) {
	s, err := r.settle([]clusterdir.Question{r.platformQuestion()}, clusterdir.Settings{})
	if err != nil {
		return nil, err
	}
	name := s.Answer(platformFlag)
	var foreign []error
	for _, f := range Flags(r.Platforms) {
		if len(r.Flags[f.Name]) > 0 && len(f.Platforms) > 0 && !slices.Contains(f.Platforms, name) {
			foreign = append(foreign, fmt.Errorf("--%s is for %s, and not for %s", f.Name, strings.Join(f.Platforms, ", "), name))
		}
	}
	if len(foreign) > 0 {
		return nil, FlagError{errors.Join(foreign...)}
	}
	return r.Platforms[slices.IndexFunc(r.Platforms, func(p clusterdir.Platform) bool { return p.Name() == name })], nil
}

// settle adds the answers to some questions. It asks nothing if the flags are enough, and otherwise asks all open questions.
func (r Request) settle(questions []clusterdir.Question, known clusterdir.Settings) (clusterdir.Settings, error) {
	given, err := r.readFlags(questions)
	if err != nil {
		return known, FlagError{err}
	}
	v := &interview{given: given}
	err = v.conduct(questions, known)
	if len(v.missing) > 0 && r.Terminal != nil {
		v = &interview{given: given, terminal: r.Terminal}
		err = v.conduct(questions, known)
	}
	switch {
	case err != nil:
		return known, err
	case len(v.missing) > 0:
		return known, FlagError{describeMissing(v.missing)}
	case len(v.unused) > 0:
		return known, FlagError{fmt.Errorf("with the other settings, these flags have no effect: --%s", strings.Join(v.unused, ", --"))}
	}
	return v.settings, nil
}

func describeMissing(questions []clusterdir.Question) error {
	lines := []string{"these flags are missing:"}
	for _, q := range questions {
		lines = append(lines, fmt.Sprintf("  --%s: %s", q.Flag, strings.ReplaceAll(q.Usage, "`", "")))
	}
	return errors.New(strings.Join(lines, "\n"))
}

// readFlags reports all wrong values at once. It reads each secret only once, because its file may be a pipe.
func (r Request) readFlags(questions []clusterdir.Question) (map[string][]string, error) {
	given := map[string][]string{}
	var wrong []error
	for _, q := range questions {
		if len(r.Flags[q.Flag]) > 1 && !q.Repeated {
			wrong = append(wrong, fmt.Errorf("--%s is given more than once", q.Flag))
			continue
		}
		for _, argument := range r.Flags[q.Flag] {
			value, err := readValue(q, argument)
			if err != nil {
				wrong = append(wrong, fmt.Errorf("--%s: %w", q.Flag, err))
			}
			given[q.Flag] = append(given[q.Flag], value)
		}
	}
	return given, errors.Join(wrong...)
}

func readValue(q clusterdir.Question, argument string) (string, error) {
	argument = expandHome(argument)
	if !q.Secret {
		return argument, check(q, argument)
	}
	content, err := keyfile.Read(argument)
	if failure, ok := errors.AsType[*fs.PathError](err); ok { // Somebody may have written the secret in place of the path.
		return "", fmt.Errorf("cannot read the file: %w", failure.Err)
	}
	if err != nil {
		return "", err
	}
	line, err := text.Line(content)
	if err != nil || bytes.ContainsAny(line, "\r\n") {
		return "", fmt.Errorf("%s must contain the secret as its only line", argument)
	}
	return string(line), check(q, string(line))
}

func check(q clusterdir.Question, value string) error {
	switch {
	case value == "":
		return errors.New("the value is empty")
	case q.Check == nil:
		return nil
	}
	err := q.Check(value)
	if err != nil && q.Repeated && strings.Contains(value, ",") {
		return hints.With(err, "give the values one at a time, each as an answer or a flag of its own")
	}
	return err
}

// expandHome handles ~/FILE and NAME=~/FILE, which a terminal and some shells leave as they are.
func expandHome(value string) string {
	before, rest, found := strings.Cut(value, "~/")
	beginsPath := before == "" || strings.HasSuffix(before, "=")
	home, err := os.UserHomeDir()
	if !found || !beginsPath || err != nil {
		return value
	}
	return before + filepath.Join(home, rest)
}

func (v *interview) conduct(questions []clusterdir.Question, known clusterdir.Settings) error {
	v.settings = known
	v.settings.Answers = map[string][]string{}
	maps.Copy(v.settings.Answers, known.Answers)
	for _, q := range questions {
		if q.Applies != nil && !q.Applies(v.settings) {
			if len(v.given[q.Flag]) > 0 {
				v.unused = append(v.unused, q.Flag)
			}
			continue
		}
		values, err := v.answer(q)
		if err != nil {
			return err
		}
		if len(values) == 0 && !q.Optional {
			v.missing = append(v.missing, q)
		}
		v.note(q.Flag, values)
	}
	return nil
}

func (v *interview) answer(q clusterdir.Question) ([]string, error) {
	if values := v.given[q.Flag]; len(values) > 0 {
		return values, v.checkGiven(q)
	}
	var proposed []string
	if q.Default != nil {
		proposed = q.Default(v.settings)
	}
	if v.terminal == nil {
		return proposed, nil
	}
	return ask(v.terminal, q, v.settings, proposed)
}

// checkGiven spares a person the remaining questions. Without a terminal, an earlier answer may be missing, and the complete
// settings are checked anyway.
func (v *interview) checkGiven(q clusterdir.Question) error {
	if v.terminal == nil || q.Fits == nil {
		return nil
	}
	for _, value := range v.given[q.Flag] {
		if err := q.Fits(v.settings, value); err != nil {
			return FlagError{fmt.Errorf("--%s: %w", q.Flag, err)}
		}
	}
	return nil
}

// note fills the fields in at once, because later questions use them.
func (v *interview) note(flag string, values []string) {
	s := &v.settings
	s.Answers[flag] = values
	switch flag {
	case nameFlag:
		s.Hostname = strings.ToLower(s.Answer(flag))
	case clusterFlag:
		s.Cluster = s.Answer(flag)
	case serverFlag:
		s.Server = s.Answer(flag)
	case nodesFlag:
		s.Nodes, _ = strconv.Atoi(s.Answer(flag)) // The question has checked it.
	case thresholdFlag:
		s.Holders.Threshold, _ = strconv.Atoi(s.Answer(flag))
	}
}
