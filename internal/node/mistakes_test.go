package node_test

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

func mistakesIn(t *testing.T, src string) node.ConfigErrors {
	t.Helper()
	_, err := node.Parse("node.hcl", []byte(src), image)
	var errs node.ConfigErrors
	if err != nil && !errors.As(err, &errs) {
		t.Fatal(err)
	}
	return errs
}

// Each kind of mistake is made on each line of a complete file, one at a time.
func TestOneMistakeGivesOneMessage(t *testing.T) {
	lines := strings.Split(everyBlock(t), "\n")
	for name, c := range map[string]struct {
		pattern, replacement string
		mayBeValid           bool // and if it is not, the message may be about another line
		sample               bool // the key does not matter, so every eighth line is enough
	}{
		"a misspelled key":        {pattern: `^( *\w+)\w( +=)`, replacement: `${1}q$2`},
		"an unrelated key":        {pattern: `^( *)\w+( +=)`, replacement: `${1}something_else$2`, sample: true},
		"a misspelled block":      {pattern: `^( *\w+)\w( ("[\w-]+" )?\{)`, replacement: `${1}q$2`},
		"an equals sign":          {pattern: `^( *\w+) \{`, replacement: `$1 = {`, mayBeValid: true},
		"a missing label":         {pattern: ` "[\w-]+" \{`, replacement: ` {`},
		"a label too many":        {pattern: `^( *\w+ ("[\w-]+" )?)\{`, replacement: `$1"main" {`},
		"an unknown label":        {pattern: ` "[\w-]+" \{`, replacement: ` "other" {`, mayBeValid: true},
		"a missing key":           {pattern: `^ *\w+ +=.*`, mayBeValid: true},
		"a variable":              {pattern: `= .*`, replacement: `= var.value`, sample: true},
		"an interpolation":        {pattern: `= .*`, replacement: `= "$${value}"`, sample: true},
		"null":                    {pattern: `= .*`, replacement: `= null`, sample: true},
		"a list too many":         {pattern: `= .*`, replacement: `= [["a"]]`, sample: true},
		"an empty value":          {pattern: `= .*`, replacement: `= ""`, mayBeValid: true},
		"an empty list":           {pattern: `= .*`, replacement: `= []`, mayBeValid: true},
		"a wrong number":          {pattern: `= .*`, replacement: `= -1`, mayBeValid: true},
		"a missing quote":         {pattern: `"$`, sample: true},
		"curly quotes":            {pattern: `= "(.*)"$`, replacement: `= “$1”`, sample: true},
		"single quotes":           {pattern: `= "(.*)"$`, replacement: `= '$1'`, sample: true},
		"no quotes":               {pattern: `= "(.*)"$`, replacement: `= $1`, mayBeValid: true},
		"a colon":                 {pattern: `^( *\w+) += `, replacement: `$1: `, sample: true},
		"a comma":                 {pattern: `"$`, replacement: `",`, sample: true},
		"a missing brace":         {pattern: `^ *}$`, mayBeValid: true},
		"a token":                 {pattern: `= .*`, replacement: `= "hvs.PLANTED+"`, mayBeValid: true},
		"a private key":           {pattern: `= .*`, replacement: `= "AGE-SECRET-KEY-1PLANTED+"`, mayBeValid: true, sample: true},
		"a password in a URL":     {pattern: `= .*`, replacement: `= "https://user:PLANTED@example.net:8200"`, mayBeValid: true},
		"a secret without quotes": {pattern: `= .*`, replacement: `= hvs.PLANTED`, sample: true},
	} {
		pattern, made := regexp.MustCompile(c.pattern), 0
		for i, line := range lines {
			changed := slices.Clone(lines)
			if changed[i] = pattern.ReplaceAllString(line, c.replacement); changed[i] == line || c.sample && i%8 != 0 {
				continue
			}
			made++
			errs := mistakesIn(t, strings.Join(changed, "\n"))
			switch {
			case len(errs) == 0 && c.mayBeValid:
			case len(errs) != 1 || errs[0].Hint == "" || errs[0].Line != i+1 && !c.mayBeValid:
				t.Errorf("%s on line %d, %s: want one error there, with a hint, got:\n%v", name, i+1, changed[i], errs)
			case strings.Contains(hints.Render(errs), "PLANTED"):
				t.Errorf("%s on line %d is quoted: %v", name, i+1, errs)
			}
		}
		if made == 0 {
			t.Errorf("%s: the pattern matches no line", name)
		}
	}
}

func TestMessageNamesTheFix(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{`"2160h"`, `30`, "keep_for: \"30\" has no unit\n  hint: add one"},
		{`"2160h"`, `"3 months"`, "is not a duration\n  hint: the units are s, m, h, d (days) and w (weeks)"},
		{`"2160h"`, `"3M"`, "is not a duration\n"},
		{`"2160h"`, `"9999999d"`, "is not a duration"},
		{`"2160h"`, `"30m"`, "is not a duration from 1h to 3650d"},
		{`"2160h"`, `30d`, "the value of keep_for is not in quotes"},
		{`["10.9.0.5"]`, `[10.9.0.5]`, "the value of monitoring is not in quotes"},
		{`["10.9.0.5"]`, `"10.9.0.5, 10.9.0.6"`, "write a list, with quotes around each value"},
		{`"prod-eu1"`, `["prod-eu1"]`, "write one value, without these brackets"},
		{`threshold = "2"`, `threshold = 2.5`, "write a whole number"},
		{`threshold = "2"`, `threshold = 3`, "choose another threshold, or add holders"},
		{`vault-1.example.net:8200`, `vault.example.net/`, "missing port\n  hint: add it, even if it is 443"},
		{`"https://10.1.2.5:8200"`, `"10.1.2.5:8200"`, "the scheme is not https"},
		{`"https://10.3.0.8:8200"`, `"https://10.3.0.8:8200/v1/pki"`, "a path, query or fragment is not allowed"},
		{"api_addr ", "api_adr ", "did you mean api_addr?"},
		{everyBlock(t), "# to do\n", "the file is empty, or contains only comments\n  hint: it needs at least api_addr"},
		{"raft {", "raft = {", "raft is a block, not a key"},
		{"basic_auth       = {", "basic_auth {", "basic_auth is a key, not a block"},
		{"cluster {\n  name = \"prod-eu1\"\n}", `cluster_name = "prod-eu1"`, "cluster is missing: add cluster { … } with name"},
		{"  egress         = [\"10.3.0.0/16\"]\n}", "}\negress = [\"10.3.0.0/16\"]", "it belongs in the block firewall"},
		{"}\napi_addr     = \"https://vault-1.example.net:8200\"", "api_addr = \"https://a:1\"\n}", "it belongs at the top level"},
	} {
		errs := mistakesIn(t, strings.Replace(everyBlock(t), c.from, c.to, 1))
		if len(errs) != 1 || !strings.Contains(hints.Render(errs), c.want) {
			t.Errorf("%s: want one error with %q, got:\n%v", c.to, c.want, errs)
		}
	}
}

// A wrong file costs a reboot, so mistakes in different places are reported together.
func TestIndependentMistakesAreReportedTogether(t *testing.T) {
	src := strings.NewReplacer(
		`"prod-eu1"`, `"prod eu1"`, `"18200"`, `"http"`, `"_vault._tcp.example.net"`, `"vault"`,
		`keep_most  = "90"`, `keep_most = 2`, `"https://10.7.0.1:19532"`, `"https://10.7.0.2:19532"`,
	).Replace(everyBlock(t))
	if errs := mistakesIn(t, src); len(errs) != 5 {
		t.Errorf("want 5 errors, got:\n%v", errs)
	}
}
