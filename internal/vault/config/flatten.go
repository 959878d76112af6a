package config

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"
	"unicode"

	"github.com/hashicorp/hcl/hcl/ast"
	"github.com/hashicorp/hcl/hcl/token"
)

// oldNames are names of blocks that the servers still read.
var oldNames = map[string]string{"backend": "storage", "ha_backend": "ha_storage", "hsm": "seal", "kms": "seal"}

// labelSettings lists the settings of a block that stand for its labels.
var labelSettings = map[string][]string{"listener": {"type"}, "user_lockout": {"type"}, "audit": {"type", "path"}}

// camelCase are the only settings in the blocks of inExactCase whose names are not in lower case. They belong to the
// storage azure.
var camelCase = map[string]string{"accountname": "accountName", "accountkey": "accountKey", "testhost": "testHost"}

// inExactCase are the blocks whose settings the servers read only if their names are in the documented letter case.
var inExactCase = map[string]bool{"storage": true, "ha_storage": true, "seal": true, "service_registration": true}

// inAnyCase are the settings whose values the servers read in any letter case.
var inAnyCase = map[string]bool{"log_format": true, "log_level": true, "log_requests_level": true}

// flattener turns a syntax tree into settings with dotted names.
type flattener struct {
	content []byte
	out     *Settings
	open    *Block      // that is read
	current token.Token // that is read, for errors
	tooLong int         // the line of a name that is longer than the limit, after which nothing is read
}

// line returns the line of the current token. Those of JSON have no position.
func (f *flattener) line() int {
	if f.current.JSON {
		return lineOf(f.content, bytes.Index(f.content, []byte(f.current.Text)))
	}
	return max(f.current.Pos.Line, 1)
}

// list adds the settings and blocks of an object. above are the names of the blocks around it.
func (f *flattener) list(l *ast.ObjectList, above []string) {
	times := map[string]int{}
	for _, item := range l.Items {
		if f.tooLong > 0 {
			return
		}
		names := append([]string(nil), above...)
		for _, key := range item.Keys {
			names = append(names, f.text(key.Token))
		}
		if len(above) == 0 && len(names) > 0 {
			names, f.open = f.block(names, item.Val), nil
		}
		if length(names) > maxName {
			f.tooLong = f.line()
			return
		}
		if _, object := item.Val.(*ast.ObjectType); !object && len(item.Keys) == 1 {
			name := dotted(names)
			switch times[name]++; times[name] {
			case 1:
				f.out.holders[name]++
			case 2:
				f.out.Twice = append(f.out.Twice, name)
			}
		}
		f.value(names, item.Val)
	}
}

// block returns the names of a top-level block as the server understands them.
func (f *flattener) block(names []string, body ast.Node) []string {
	first := strings.ToLower(names[0])
	if now, ok := oldNames[first]; ok {
		first = now
	}
	names[0] = first
	object, ok := body.(*ast.ObjectType)
	if !ok {
		return names
	}
	for i, setting := range labelSettings[first] {
		for _, item := range object.List.Items {
			literal, ok := item.Val.(*ast.LiteralType)
			if !ok || len(item.Keys) != 1 || !strings.EqualFold(f.text(item.Keys[0].Token), setting) {
				continue
			}
			if len(names) < i+2 {
				names = append(names, "")
			}
			names[i+1] = f.text(literal.Token)
		}
	}
	return names
}

func (f *flattener) value(names []string, v ast.Node) {
	switch v := v.(type) {
	case *ast.ObjectType:
		name := dotted(names)
		f.out.blocks[name]++
		if len(names) > 0 && (len(names) == labels(names[0])+1 || f.open == nil && len(names) > labels(names[0])) {
			f.open = f.out.addBlock(names)
		}
		if len(v.List.Items) == 0 {
			f.add(names, "")
		}
		f.list(v.List, names)
	case *ast.ListType:
		if len(v.List) == 0 {
			f.add(names, "[]")
		}
		for _, element := range v.List {
			f.value(names, element)
		}
	case *ast.LiteralType:
		f.add(names, f.text(v.Token))
	}
}

// add records a value, also in the block that is open.
func (f *flattener) add(names []string, text string) {
	name := dotted(names)
	if inAnyCase[name] {
		text = strings.ToLower(strings.TrimSpace(text))
	}
	v := Value{Text: text, Ignored: ignored(names)}
	f.out.byName[name] = append(f.out.byName[name], v)
	if f.open != nil && len(names) > labels(names[0])+1 {
		inside := dotted(names[labels(names[0])+1:])
		f.open.values[inside] = append(f.open.values[inside], v)
	}
}

// text returns a name or a value as text, a number in decimal.
func (f *flattener) text(t token.Token) string {
	f.current = t
	switch t.Type {
	case token.STRING, token.HEREDOC:
		return t.Value().(string)
	case token.NUMBER:
		if n, err := strconv.ParseInt(t.Text, 0, 64); err == nil {
			return strconv.FormatInt(n, 10)
		}
	}
	return t.Text
}

func length(names []string) int {
	n := 0
	for _, name := range names {
		n += len(name) + 1
	}
	return n
}

// dotted joins names in lower case. One that is not a plain word is quoted, so that "a.b" = 1 is not the setting b of a block a.
func dotted(names []string) string {
	var out strings.Builder
	for i, name := range names {
		if i > 0 {
			out.WriteByte('.')
		}
		if name = strings.ToLower(name); name == "" || strings.ContainsFunc(name, func(c rune) bool { return c != '-' && c != '_' && !unicode.IsLetter(c) && !unicode.IsDigit(c) }) {
			name = strconv.Quote(name)
		}
		out.WriteString(name)
	}
	return out.String()
}

// ignored reports whether the server ignores a setting because of the letter case of its name.
func ignored(names []string) bool {
	if len(names) < 3 || !inExactCase[names[0]] {
		return false
	}
	lower := strings.ToLower(names[2])
	return names[2] != cmp.Or(camelCase[lower], lower)
}

// comments adds the comments of a file, without the characters that mark them.
func (f *flattener) comments(groups []*ast.CommentGroup) {
	for _, group := range groups {
		var text strings.Builder
		for _, comment := range group.List {
			for line := range strings.Lines(comment.Text) {
				text.WriteString(strings.TrimLeft(strings.TrimSpace(line), "#/* \t"))
				text.WriteByte('\n')
			}
		}
		f.out.Comments = append(f.out.Comments, Comment{Line: group.Pos().Line, Text: text.String()})
	}
}
