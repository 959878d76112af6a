package leaks

import (
	"fmt"
	"math"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/viper"
	"github.com/zricethezav/gitleaks/v8/config"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// rule is a rule of Gitleaks.
type rule struct {
	pattern *config.Rule
	bounded bool                // the length of matches is limited
	always  []*config.Allowlist // Gitleaks' own: placeholders such as ${PASSWORD}
}

// rules loads the rules once, because compiling hundreds of regular expressions takes a tenth of a second.
var rules = sync.OnceValues(loadRules)

func loadRules() (*secrets.Rules, error) {
	v := viper.New()
	v.SetConfigType("toml")
	if err := v.ReadConfig(strings.NewReader(config.DefaultConfig)); err != nil {
		return nil, fmt.Errorf("cannot read the rules of Gitleaks: %w", err)
	}
	var raw config.ViperConfig
	if err := v.Unmarshal(&raw); err != nil {
		return nil, fmt.Errorf("cannot read the rules of Gitleaks: %w", err)
	}
	c, err := raw.Translate()
	if err != nil {
		return nil, fmt.Errorf("cannot read the rules of Gitleaks: %w", err)
	}
	var always []*config.Allowlist
	for _, a := range c.Allowlists {
		// Ignore allowed paths, such as node_modules: they are meant for source trees.
		always = append(always, withoutPaths(a))
	}
	var all []secrets.Rule
	for _, id := range c.OrderedRules {
		pattern := c.Rules[id]
		if pattern.Regex == nil || len(pattern.Keywords) == 0 || pattern.SkipReport {
			continue
		}
		one, err := ruleOf(&pattern, always)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return secrets.NewRules(all...), nil
}

// ruleOf translates a rule of Gitleaks for the scanner.
func ruleOf(pattern *config.Rule, always []*config.Allowlist) (secrets.Rule, error) {
	source := pattern.Regex.String()
	tree, err := syntax.Parse(source, syntax.Perl)
	if err != nil {
		return secrets.Rule{}, fmt.Errorf("cannot read the rule %s of Gitleaks: %w", pattern.RuleID, err)
	}
	longest := longestMatch(tree)
	r := &rule{pattern: pattern, bounded: longest >= 0 && longest <= secrets.MostBefore-64, always: always}
	// Some rules match an assignment to a name, which programs contain by chance.
	textOnly, generic := strings.Contains(source, `[\w.-]{0,50}`), strings.HasPrefix(pattern.RuleID, "generic-")
	out := secrets.Rule{
		Kind: pattern.RuleID, Reason: reasonOf(pattern.Description), Rank: secrets.Specific, Find: r.matchIn,
		Applies: func(f *secrets.File) bool { return (f.Text || !textOnly) && !(generic && packaged(f.Path)) },
	}
	if generic {
		out.Rank = secrets.Generic
	}
	plain := strings.ToLower(strings.ReplaceAll(source, `\`, ""))
	for _, word := range pattern.Keywords {
		k := secrets.Keyword{Word: word, Before: longest + 64, After: longest + 64}
		switch {
		case !strings.Contains(plain, word): // the keyword is near the secret, not a part of it
			k.Before, k.After = secrets.MostBefore, secrets.MostBefore
		case !r.bounded && len(word) > 4:
			k.Before, k.After = 512, secrets.MostAfter
		case !r.bounded:
			k.Before, k.After = 512, 2<<10
		}
		out.Keywords = append(out.Keywords, k)
	}
	return out, nil
}

// packaged reports whether a path belongs to packages. Their sources and headers contain names such as KEY_CODE, which
// generic rules take for secrets.
func packaged(path string) bool {
	return strings.HasPrefix(path, "/usr/") && !strings.HasPrefix(path, "/usr/local/")
}

// reasonOf shortens a description of Gitleaks.
func reasonOf(description string) string {
	first, _, _ := strings.Cut(description, ",")
	return strings.TrimSuffix(first, ".")
}

// longestMatch returns the maximum length of a match, or -1 if it is unlimited.
func longestMatch(re *syntax.Regexp) int {
	sum := 0
	switch re.Op {
	case syntax.OpLiteral:
		return len(string(re.Rune))
	case syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return 1
	case syntax.OpStar, syntax.OpPlus:
		return -1
	case syntax.OpCapture, syntax.OpQuest:
		return longestMatch(re.Sub[0])
	case syntax.OpRepeat:
		n := longestMatch(re.Sub[0])
		if re.Max < 0 || n < 0 {
			return -1
		}
		return n * re.Max
	case syntax.OpConcat:
		for _, sub := range re.Sub {
			n := longestMatch(sub)
			if n < 0 {
				return -1
			}
			sum += n
		}
		return sum
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			n := longestMatch(sub)
			if n < 0 {
				return -1
			}
			sum = max(sum, n)
		}
		return sum
	}
	return 0 // zero-width assertions
}

func withoutPaths(a *config.Allowlist) *config.Allowlist {
	return &config.Allowlist{Description: a.Description, MatchCondition: a.MatchCondition, RegexTarget: a.RegexTarget, Regexes: a.Regexes, StopWords: a.StopWords}
}

// secretIn returns the range of the secret in a match, like Gitleaks: the group of the rule, or the first group that is not empty.
func secretIn(r *config.Rule, groups []int) (from, to int) {
	if r.SecretGroup > 0 {
		if 2*r.SecretGroup+1 < len(groups) && groups[2*r.SecretGroup] >= 0 {
			return groups[2*r.SecretGroup], groups[2*r.SecretGroup+1]
		}
		return groups[0], groups[0]
	}
	for i := 2; i+1 < len(groups); i += 2 {
		if groups[i] >= 0 && groups[i+1] > groups[i] {
			return groups[i], groups[i+1]
		}
	}
	return groups[0], groups[1]
}

// allows reports whether a match is a placeholder or an example according to an allowlist of Gitleaks.
func allows(a *config.Allowlist, path, secret, match, line string) bool {
	target := secret
	switch a.RegexTarget {
	case "match":
		target = match
	case "line":
		target = line
	}
	expression := slices.ContainsFunc(a.Regexes, func(re *regexp.Regexp) bool { return re.MatchString(target) })
	stop, _ := a.ContainsStopWord(secret)
	if a.MatchCondition != config.AllowlistMatchAnd {
		return expression || stop
	}
	return (len(a.Paths) == 0 || a.PathAllowed(path)) && (len(a.Regexes) == 0 || expression) && (len(a.StopWords) == 0 || stop) && len(a.Commits) == 0
}

// entropy returns the Shannon entropy in bits per character.
func entropy(text string) float64 {
	counts := map[rune]int{}
	n := 0
	for _, c := range text {
		counts[c]++
		n++
	}
	bits := 0.0
	for _, count := range counts {
		p := float64(count) / float64(n)
		bits -= p * math.Log2(p)
	}
	return bits
}
