package scaffold

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// FlagError says that the flags are wrong or incomplete.
type FlagError struct{ error }

func (e FlagError) Unwrap() error { return e.error }

// interview keeps the answers of one run of init, whatever goes wrong with some of them.
type interview struct {
	Request
	answers  map[string]answer // by flag
	hasAsked bool
}

type answer struct {
	values   []string
	isTyped  bool
	isSecret bool // The value stands in place of its file.
	// isProposal means that a person has accepted the values that the question proposed.
	isProposal bool
}

// isStated reports whether a flag or a person has given a value, and has not only accepted the default.
func (v *interview) isStated(flag string) bool {
	a, isAnswered := v.answers[flag]
	return isAnswered && !a.isProposal
}

// choosePlatform comes first, because all other questions depend on it.
func (v *interview) choosePlatform() (clusterdir.Platform, error) {
	s, err := v.settle([]clusterdir.Question{v.platformQuestion()}, clusterdir.Settings{}, nil)
	if err != nil {
		return nil, err
	}
	name := s.Answer(platformFlag)
	var foreign []error
	for _, f := range Flags(v.Platforms) {
		if len(v.Flags[f.Name]) > 0 && len(f.Platforms) > 0 && !slices.Contains(f.Platforms, name) {
			foreign = append(foreign, fmt.Errorf("--%s is for %s, and not for %s", f.Name, strings.Join(f.Platforms, ", "), name))
		}
	}
	if len(foreign) > 0 {
		return nil, FlagError{errors.Join(foreign...)}
	}
	return v.Platforms[slices.IndexFunc(v.Platforms, func(p clusterdir.Platform) bool { return p.Name() == name })], nil
}

// settle adds the answers to some questions. It asks nothing if no flag is missing. Otherwise it asks all open questions,
// and then lets a person change answers until they fit together. verify may be nil.
func (v *interview) settle(questions []clusterdir.Question, known clusterdir.Settings, verify verifier) (clusterdir.Settings, error) {
	if err := v.readFlags(questions); err != nil {
		return known, FlagError{err}
	}
	p := v.useFlags(questions, known)
	if len(p.missing) == 0 || v.Terminal == nil {
		if err := p.check(verify); err != nil {
			return known, FlagError{err}
		}
		return p.settings, nil
	}
	for {
		p, err := v.askOpenQuestions(questions, known)
		if err != nil {
			return known, err
		}
		mistake := p.check(verify)
		if mistake == nil {
			return p.settings, nil
		}
		if err := v.reopen(questions, mistake); err != nil {
			return known, err
		}
	}
}

// readFlags reports all wrong values at once. It reads each secret only once, because its file may be a pipe.
func (v *interview) readFlags(questions []clusterdir.Question) error {
	var wrong []error
	for _, q := range questions {
		if len(v.Flags[q.Flag]) > 1 && !q.Repeated {
			wrong = append(wrong, fmt.Errorf("--%s is given more than once", q.Flag))
			continue
		}
		a, err := readFlag(q, v.Flags[q.Flag])
		if err == nil && len(a.values) > 0 {
			v.answers[q.Flag] = a
		}
		wrong = append(wrong, err)
	}
	return errors.Join(wrong...)
}

func readFlag(q clusterdir.Question, arguments []string) (answer, error) {
	a := answer{isSecret: q.Secret}
	var wrong []error
	for _, argument := range arguments {
		value, err := readValue(q, argument)
		if err != nil {
			wrong = append(wrong, clusterdir.AnswerError{Flag: q.Flag, Err: err})
		}
		a.values = append(a.values, value)
	}
	return a, errors.Join(wrong...)
}

// useFlags takes the proposal for each question without a flag.
func (v *interview) useFlags(questions []clusterdir.Question, known clusterdir.Settings) *pass {
	p := newPass(known)
	for _, q := range questions {
		a, isGiven := v.answers[q.Flag]
		if p.skips(q, a) {
			continue
		}
		if !isGiven {
			a.values = p.proposal(q)
		}
		if len(a.values) == 0 && !q.Optional {
			p.missing = append(p.missing, q)
		}
		if isGiven && p.mistake == nil {
			p.mistake = p.misfit(q, a.values)
		}
		p.note(q.Flag, a.values)
	}
	return p
}

func (v *interview) askOpenQuestions(questions []clusterdir.Question, known clusterdir.Settings) (*pass, error) {
	p := newPass(known)
	for _, q := range questions {
		if p.skips(q, v.answers[q.Flag]) {
			continue
		}
		if v.isOpen(q, p) {
			a, err := ask(v.Terminal, q, p.settings, p.proposal(q))
			v.answers[q.Flag] = a
			v.hasAsked = v.hasAsked || len(a.values) > 0
			if err != nil {
				return nil, err
			}
		}
		p.note(q.Flag, v.answers[q.Flag].values)
	}
	return p, nil
}

// isOpen reports whether a question has no answer, or one that the earlier answers have outdated.
func (v *interview) isOpen(q clusterdir.Question, p *pass) bool {
	a, isAnswered := v.answers[q.Flag]
	hasOtherProposal := a.isProposal && !slices.Equal(a.values, p.proposal(q))
	if !isAnswered || hasOtherProposal {
		return true
	}
	err := p.misfit(q, a.values)
	if err != nil {
		v.Terminal.Say(hints.Render(err))
	}
	return err != nil
}

// verifier finds the mistakes that only the complete settings show.
type verifier func(clusterdir.Settings) error

// pass is one pass through the questions.
type pass struct {
	settings clusterdir.Settings
	missing  []clusterdir.Question
	mistake  error    // the first value that does not fit the earlier ones
	unused   []string // flags that other answers make meaningless
}

func newPass(known clusterdir.Settings) *pass {
	p := &pass{settings: known}
	p.settings.Answers = map[string][]string{}
	maps.Copy(p.settings.Answers, known.Answers)
	return p
}

// skips reports whether a question is meaningless, and notes a flag that answers it all the same.
func (p *pass) skips(q clusterdir.Question, a answer) bool {
	if q.Applies == nil || q.Applies(p.settings) {
		return false
	}
	if len(a.values) > 0 && !a.isTyped {
		p.unused = append(p.unused, q.Flag)
	}
	return true
}

func (p *pass) proposal(q clusterdir.Question) []string {
	if q.Default == nil {
		return nil
	}
	return q.Default(p.settings)
}

func (p *pass) misfit(q clusterdir.Question, values []string) error {
	if err := fits(q, p.settings, values); err != nil {
		return clusterdir.AnswerError{Flag: q.Flag, Err: err}
	}
	return nil
}

func (p *pass) check(verify verifier) error {
	switch {
	case len(p.missing) > 0:
		return describeMissing(p.missing)
	case p.mistake != nil:
		return p.mistake
	case len(p.unused) > 0:
		return unusedFlags(p.unused)
	case verify == nil:
		return nil
	}
	return verify(p.settings)
}

// unusedFlags is the error for flags that other answers make meaningless.
type unusedFlags []string

func (u unusedFlags) Error() string {
	return "with the other settings, these flags have no effect: --" + strings.Join(u, ", --")
}

func describeMissing(questions []clusterdir.Question) error {
	lines := []string{"these flags are missing:"}
	for _, q := range questions {
		lines = append(lines, fmt.Sprintf("  --%s: %s", q.Flag, strings.ReplaceAll(q.Usage, "`", "")))
	}
	return errors.New(strings.Join(lines, "\n"))
}

// note fills the fields in at once, because later questions use them.
func (p *pass) note(flag string, values []string) {
	s := &p.settings
	s.Answers[flag] = values
	switch flag {
	case nameFlag:
		s.Hostname = s.Answer(flag)
	case clusterFlag:
		s.Cluster = s.Answer(flag)
	case serverFlag:
		s.Server = s.Answer(flag)
	case uiFlag:
		s.UI = s.Answer(flag) == "yes"
	case nodesFlag:
		s.Nodes, _ = strconv.Atoi(s.Answer(flag)) // The question has checked it.
	case thresholdFlag:
		s.Holders.Threshold, _ = strconv.Atoi(s.Answer(flag))
	}
}
