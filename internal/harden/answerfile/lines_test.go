package answerfile

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// The values are those that the installer of Debian 12 reads.
func TestPreseedLines(t *testing.T) {
	for text, want := range map[string]string{
		"d-i a/b string c":                                   "c",
		"d-i\ta/b\tstring\tc":                                "c",
		"  d-i \t a/b  string   x  y \t\r\n":                 "x  y",
		"d-i a/b string a \\\n# comment \\\n   b  \\\n\n  c": "a b c",
		"d-i a/b string a\\\nb":                              "a b",
		"d-i a/b \\\n string \\\n c":                         "c",
		"# comment \\\nd-i a/b string c":                     "c",
		"d-i a/b string":                                     "",
		"d-i a/b string c # d":                               "c # d",
		"d-i a/b string a\\ ":                                "a\\",
	} {
		lines, wrong := preseedLines(text)
		if wrong != nil || len(lines) != 1 || lines[0].name != "a/b" || lines[0].kind != "string" || lines[0].value != want {
			t.Errorf("%q: %+v, %v, want %q", text, lines, wrong, want)
		}
	}
	for text, want := range map[string]string{
		"d-i a/b":               "line 1: \"d-i a/b\": want an owner",
		"\n\nd-i a/b string \\": "line 3: nothing after the backslash",
		"  # comment":           "line 1: the installer takes a comment only without blanks before the #",
	} {
		if lines, wrong := preseedLines(text); len(wrong) != 1 || !strings.Contains(hints.Render(wrong[0]), want) {
			t.Errorf("%q: %+v, %v, want %s", text, lines, wrong, want)
		}
	}
}

// However the fields are separated and the lines are continued, the questions are the same.
func TestPreseedSpellings(t *testing.T) {
	rendered := string(render(config(t, "debian/trixie"), someDigest))
	read := func(text string) (out [][4]string) {
		lines, wrong := preseedLines(text)
		if wrong != nil {
			t.Fatal(wrong)
		}
		for _, l := range lines {
			out = append(out, [4]string{l.owner, l.name, l.kind, l.value})
		}
		return out
	}
	want := read(rendered)
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var text strings.Builder
		for line := range strings.Lines(rendered) {
			fields := strings.SplitN(line, " ", 4)
			if fields[0] == "d-i" && len(fields) == 4 {
				line = strings.Join(fields[:3], []string{" ", "\t", "  ", " \t", " \\\n\t"}[random.IntN(5)]) + "\t" + fields[3]
			}
			text.WriteString(strings.Repeat("# comment \\\n", random.IntN(2)) + strings.Repeat(" \t", random.IntN(2)) + line)
			if !strings.HasPrefix(line, "#") {
				text.WriteString(strings.Repeat("\n", random.IntN(2)))
			}
		}
		spelled := strings.ReplaceAll(text.String(), " \t#", "#")
		if got := read(spelled); !reflect.DeepEqual(got, want) {
			t.Fatalf("%s\nis read as %q", spelled, got)
		}
	}
}

// The words are those of Python's shlex, which pykickstart uses.
func TestKickstartWords(t *testing.T) {
	for line, want := range map[string][]string{
		`url --url=https://a/b # c`:       {"url", "--url=https://a/b"},
		`rootpw --lock#x`:                 {"rootpw", "--lock"},
		`a "b c"'d e' "#"`:                {"a", "b cd e", "#"},
		`open\ssh a\ b "c\"d\e" 'f\'`:     {"openssh", "a b", `c"d\e`, `f\`},
		"\tlang   \"\"  ":                 {"lang", ""},
		"  # comment 'with an apostrophe": nil,
	} {
		if got, err := kickstartWords(line); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %q, %v, want %q", line, got, err, want)
		}
	}
}
