package baseline

import (
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// YAML has rules that people do not have in mind when they write a value. Each is read as meant, or is an error with its line.
func TestYAMLIsReadAsMeant(t *testing.T) {
	type fields struct {
		Text   string   `yaml:"text"`
		List   []string `yaml:"list"`
		Number int      `yaml:"number"`
		Switch bool     `yaml:"switch"`
	}
	read := func(content string) (got fields, err error) {
		root, err := document("site.yaml", []byte(content))
		if err != nil {
			return got, err
		}
		if err := decodeStrict(root, &got); err != nil {
			return got, inFile("site.yaml", err)
		}
		return got, nil
	}
	for _, text := range []string{"yes", "on", "0644", "1.10", "08", "1_000", "2027-01-31", "0x1F", ".5", "1:30", "C:\\temp", "a#1"} {
		if got, err := read("text: " + text + "\nlist: [" + text + "]\n"); err != nil || got.Text != text || got.List[0] != text {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	for content, want := range map[string]fields{
		"number: '5'\nswitch: 'true'\n":                             {Number: 5, Switch: true},
		"number: 0800\ntext: !!binary YQ==\n":                       {Number: 800, Text: "a"},
		"number: 1_000\nswitch: on\n":                               {Number: 1000, Switch: true},
		"\xef\xbb\xbfnumber: 5\r\ntext: |\r\n  a\r\n  b\r\n":        {Number: 5, Text: "a\nb\n"},
		"text: see the list # a comment\nlist:\n  - a\n  - b - c\n": {Text: "see the list", List: []string{"a", "b - c"}},
	} {
		if got, err := read(content); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, %v", content, got, err)
		}
	}
	for content, want := range map[string]string{
		"number: 0644":                         "site.yaml:1: number: 0644 could be a decimal or an octal number\n  hint: write it without the leading zero",
		"number: 10.5":                         "site.yaml:1: number: 10.5 is not an integer",
		"number: ten":                          `site.yaml:1: number: "ten" is not a number`,
		"switch: 1":                            `site.yaml:1: switch: "1" is neither true nor false`,
		"list:\n- a\n  - b\n":                  "site.yaml:3: the list entry is a part of the one above\n  hint: indent all entries of a list alike",
		"list: a":                              "site.yaml:1: list: want a list, such as [a, b]",
		"text: a\ntext: b":                     `site.yaml:2: mapping key "text" already defined at line 1`,
		"number: 5\n\nlist: [a]\ntext: a: b\n": "site.yaml:4: mapping values are not allowed in this context\n  hint: quote a value that contains",
		"number: 5\nlist:\n\t- a\n":            "site.yaml:3: found character that cannot start any token\n  hint: indent with blanks, not with tabs",
		"number: 5\ntext: *.conf\n":            "site.yaml:2: unknown anchor '.conf' referenced\n  hint: quote",
		"number:\u00a0 5\ntext: a\n":           "site.yaml:1: non-breaking space, which is no blank in YAML\n  hint: delete it",
		"text: !!binary /w==":                  "site.yaml:1: binary values are not supported",
		"text: !important\n":                   "site.yaml:1: YAML tags and anchors are not supported\n  hint: quote",
		"text: &all\n":                         "site.yaml:1: YAML tags and anchors are not supported",
		"text: &a b\nlist: [*a]\n":             "site.yaml:2: YAML aliases are not supported",
		"number: 5\ntext: Z\xfcrich\n":         "site.yaml: line 2: the text is not UTF-8",
		"text: " + strings.Repeat("a", 2<<20):  "site.yaml: larger than 2 MiB",
		strings.Repeat("[", 20000):             "exceeded max depth",
	} {
		if got, err := read(content); err == nil || !strings.HasPrefix(hints.Render(err), want) && !strings.Contains(hints.Render(err), "max depth") {
			t.Errorf("%.60q: %+v, %v\nwant %s", content, got, err, want)
		}
	}
}
