package baseline

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/base/text"
)

// lineError contains the line of an error until the name of the file is added.
type lineError struct {
	line int
	err  error
}

func (e *lineError) Error() string { return fmt.Sprintf("line %d: %v", e.line, e.err) }
func (e *lineError) Unwrap() error { return e.err }

// inFile adds the name of the file to an error.
func inFile(file string, err error) error {
	if le, ok := errors.AsType[*lineError](err); ok {
		return fmt.Errorf("%s: %w", place(file, le.line), le.err)
	}
	return fmt.Errorf("%s: %w", file, err)
}

// maxYAML is the largest YAML file, in MiB. The largest of the catalogue has 60 KiB.
const maxYAML = 2

// document parses a file with exactly one YAML document. The library would ignore a second one.
func document(file string, content []byte) (*yaml.Node, error) {
	if len(content) > maxYAML<<20 {
		return nil, fmt.Errorf("%s: larger than %d MiB", file, maxYAML)
	}
	content, err := text.UTF8(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	d := yaml.NewDecoder(bytes.NewReader(content))
	var doc, second yaml.Node
	switch err := d.Decode(&doc); {
	case errors.Is(err, io.EOF) || err == nil && len(doc.Content) == 0:
		return nil, fmt.Errorf("%s: empty file", place(file, 1))
	case err != nil:
		return nil, syntaxError(file, content, err)
	}
	switch err := d.Decode(&second); {
	case err == nil:
		return nil, fmt.Errorf("%s: more than one YAML document", place(file, second.Line))
	case !errors.Is(err, io.EOF):
		return nil, syntaxError(file, content, err)
	}
	if err := misread(doc.Content[0], nil, bytes.Split(content, []byte("\n"))); err != nil {
		return nil, inFile(file, err)
	}
	return doc.Content[0], nil
}

// messageOf leaves out the place that the library states.
func messageOf(err error) string {
	if located, ok := errors.AsType[*yaml.LoadError](err); ok {
		return located.Message
	}
	return err.Error()
}

// syntaxFixes are hints for messages of the library.
var syntaxFixes = []struct{ message, hint string }{
	{"mapping values are not allowed", "quote a value that contains a colon followed by a blank, and indent keys of one block alike"},
	{"cannot start any token", "indent with blanks, not with tabs, and quote a value that begins with @, % or `"},
	{"tab character", "indent with blanks, not with tabs"},
	{"unknown anchor", "quote a value that begins with *"},
	{"did not find expected alphabetic or numeric character", "quote a value that begins with * or &"},
	{"did not find expected key", "indent keys of one block alike, and quote a value that goes on after its closing quotation mark"},
}

// noBreakSpace matches a non-breaking space where YAML needs a blank. Texts that are copied from web pages have them.
var noBreakSpace = lazy.Regexp(`(?m)^[ -]*(?:[A-Za-z0-9_.]+:)?\x{00A0}`)

// syntaxError adds the place. The library often reports the beginning of the block with the error; the line with the error is the last one of the
// shortest beginning of the file that gives the same message.
func syntaxError(file string, content []byte, err error) error {
	message := messageOf(err)
	ends := []int{}
	for i, c := range content {
		if c == '\n' {
			ends = append(ends, i+1)
		}
	}
	ends = append(ends, len(content))
	line := 1 + sort.Search(len(ends)-1, func(i int) bool {
		var node yaml.Node
		err := yaml.Unmarshal(content[:ends[i]], &node)
		return err != nil && messageOf(err) == message
	})
	if all := noBreakSpace().FindAllIndex(content[:ends[line-1]], -1); len(all) > 0 { // the last one before the error
		line := 1 + bytes.Count(content[:all[len(all)-1][0]], []byte("\n"))
		return hints.With(fmt.Errorf("%s: non-breaking space, which is no blank in YAML", place(file, line)), "delete it and type a blank")
	}
	for _, fix := range syntaxFixes {
		if strings.Contains(message, fix.message) {
			return hints.With(fmt.Errorf("%s: %s", place(file, line), message), fix.hint)
		}
	}
	return fmt.Errorf("%s: %s", place(file, line), message)
}

// number begins what people write as text, such as "see ticket #1234". Comments begin with a blank.
var number = lazy.Regexp(`^#[0-9]`)

// cutTexts returns a notice for each value that ends before what may have been meant as a part of it.
func cutTexts(file string, node *yaml.Node) []string {
	var notices []string
	if node.Kind == yaml.ScalarNode && node.Style == 0 && number().MatchString(node.LineComment) {
		notices = append(notices, fmt.Sprintf("%s: the text ends before %s, which is a comment in YAML; quote the text to keep it", place(file, node.Line), node.LineComment))
	}
	for _, child := range node.Content {
		notices = append(notices, cutTexts(file, child)...)
	}
	return notices
}

// misread rejects text that is valid YAML, but would silently lose a part or a list entry.
func misread(node, parent *yaml.Node, lines [][]byte) error {
	if node.Kind == yaml.AliasNode {
		return &lineError{node.Line, errors.New("YAML aliases are not supported")}
	}
	if custom := strings.HasPrefix(node.Tag, "!") && !strings.HasPrefix(node.Tag, "!!"); custom || node.Anchor != "" && node.ShortTag() == "!!null" {
		return &lineError{node.Line, hints.With(errors.New("YAML tags and anchors are not supported"), "quote a value that begins with ! or &")}
	}
	if node.Kind == yaml.ScalarNode && node.Style == 0 {
		if parent != nil && parent.Kind == yaml.SequenceNode && parent.Style&yaml.FlowStyle == 0 {
			// A plain text goes on in the next lines if they are indented.
			rest := len(node.Value) - len(bytes.TrimSpace(lines[node.Line-1][min(node.Column-1, len(lines[node.Line-1])):]))
			for i := node.Line; rest > 0 && i < len(lines); i++ {
				next := bytes.TrimSpace(lines[i])
				if bytes.HasPrefix(next, []byte("- ")) {
					return &lineError{i + 1, hints.With(errors.New("the list entry is a part of the one above"), "indent all entries of a list alike")}
				}
				rest -= len(next) + 1
			}
		}
	}
	var decoded string
	if node.Tag == "!!binary" && (node.Decode(&decoded) != nil || !utf8.ValidString(decoded)) { // the baseline's JSON would change it
		return &lineError{node.Line, errors.New("binary values are not supported")}
	}
	if node.Kind == yaml.MappingNode { // the library checks it only where it decodes into a type of ours
		seen := map[string]int{}
		for i := 0; i < len(node.Content); i += 2 {
			key := node.Content[i]
			if before, twice := seen[key.Value]; twice {
				return &lineError{key.Line, fmt.Errorf("mapping key %q already defined at line %d", key.Value, before)}
			}
			seen[key.Value] = key.Line
		}
	}
	for _, c := range node.Content {
		if err := misread(c, node, lines); err != nil {
			return err
		}
	}
	return nil
}

// decodeStrict decodes a node and rejects unknown keys. The library supports this for whole documents only.
func decodeStrict(node *yaml.Node, target any) error {
	if err := conform(node, reflect.TypeOf(target), ""); err != nil {
		return err
	}
	if err := node.Decode(target); err != nil {
		if located, ok := errors.AsType[*yaml.LoadError](err); ok {
			return &lineError{cmp.Or(located.Mark.Line, node.Line), errors.New(located.Message)}
		}
		return &lineError{node.Line, err}
	}
	return nil
}

var nodeType = reflect.TypeFor[yaml.Node]()

// conform checks that a node has the form of a type, and that all its keys are known. key is the one that the node belongs to.
func conform(node *yaml.Node, t reflect.Type, key string) error {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t == nodeType || node.ShortTag() == "!!null" {
		return nil
	}
	form, want := yaml.ScalarNode, "a single value"
	switch t.Kind() {
	case reflect.Slice:
		form, want = yaml.SequenceNode, "a list, such as [a, b]"
	case reflect.Map, reflect.Struct:
		form, want = yaml.MappingNode, "keys with values, such as key: value"
	}
	if node.Kind != form {
		if key != "" {
			want = key + ": want " + want
		} else {
			want = "want " + want
		}
		return &lineError{node.Line, errors.New(want)}
	}
	switch t.Kind() {
	case reflect.Slice:
		for _, item := range node.Content {
			if item.ShortTag() == "!!null" { // the library would drop it
				return &lineError{item.Line, errors.New("empty list entry")}
			}
			if err := conform(item, t.Elem(), key); err != nil {
				return err
			}
		}
	case reflect.Map:
		for i := 1; i < len(node.Content); i += 2 {
			if err := conform(node.Content[i], t.Elem(), node.Content[i-1].Value); err != nil {
				return err
			}
		}
	case reflect.Struct:
		fields := map[string]reflect.Type{}
		for field := range t.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
			fields[name] = field.Type
		}
		for i := 0; i+1 < len(node.Content); i += 2 {
			key := node.Content[i]
			ft, ok := fields[key.Value]
			if !ok {
				return &lineError{key.Line, fmt.Errorf("unknown key %q (supported: %s)", key.Value,
					strings.Join(slices.Sorted(maps.Keys(fields)), ", "))}
			}
			if err := conform(node.Content[i+1], ft, key.Value); err != nil {
				return err
			}
		}
	case reflect.Int, reflect.Int64, reflect.Float64, reflect.Bool:
		return conformScalar(node, t.Kind(), key)
	}
	return nil
}

var (
	// leadingZero matches the numbers whose octal and decimal values differ.
	leadingZero = lazy.Regexp(`^[-+]?0[0_]*[1-7]_*[0-7][0-7_]*$`)
	boolean     = lazy.Regexp(`^(?i:true|false|yes|no|on|off|y|n)$`)
)

// conformScalar checks a number or a boolean. It accepts quoted ones. The library would read 0100 as 64, and 10.5 as 10.
func conformScalar(node *yaml.Node, kind reflect.Kind, key string) error {
	wrong := func(hint, format string, args ...any) error {
		return &lineError{node.Line, hints.With(fmt.Errorf("%s: "+format, append([]any{key}, args...)...), hint)}
	}
	unquote(node)
	if kind == reflect.Bool {
		if !boolean().MatchString(node.Value) {
			return wrong("", "%q is neither true nor false", node.Value)
		}
		return nil
	}
	if leadingZero().MatchString(node.Value) {
		return wrong("write it without the leading zero", "%s could be a decimal or an octal number", node.Value)
	}
	switch tag := node.ShortTag(); {
	case tag != "!!int" && tag != "!!float":
		return wrong("", "%q is not a number", node.Value)
	case tag == "!!float" && kind != reflect.Float64:
		if f, err := strconv.ParseFloat(node.Value, 64); err != nil || f != float64(int64(f)) {
			return wrong("", "%s is not an integer", node.Value)
		}
	}
	return nil
}

// unquote gives a text the type that it would have without quotation marks, unless that is null, as for "~".
func unquote(node *yaml.Node) {
	node.Style = 0
	if node.Tag != "!!str" {
		return
	}
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(node.Value), &doc); err != nil || len(doc.Content) == 0 {
		return
	}
	if plain := doc.Content[0]; plain.Kind == yaml.ScalarNode && plain.Value == node.Value && plain.Tag != "!!null" {
		node.Tag = plain.Tag
	}
}
