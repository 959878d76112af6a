package machines

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// document adds settings to a node.hcl. Unlike hclwrite, it keeps track of the lines.
type document struct {
	content  []byte
	root     *section
	edits    []splice
	unfolded map[*hclsyntax.Block]bool
}

type splice struct {
	from, to int
	text     string
}

// section is a block or the top level. Nil stands for an absent block, which is empty and ignores changes.
type section struct {
	doc   *document
	block *hclsyntax.Block // nil: the top level
	body  *hclsyntax.Body
}

// parseDocument leaves the root nil after a syntax error, which the node's parser reports.
func parseDocument(content []byte) *document {
	d := &document{content: content, unfolded: map[*hclsyntax.Block]bool{}}
	readable := bytes.Clone(content)
	start, end, _ := findServerBlock(content)
	for i := start; i < end; i++ {
		if readable[i] != '\n' {
			readable[i] = ' '
		}
	}
	file, problems := hclsyntax.ParseConfig(readable, "node.hcl", hcl.InitialPos)
	if !problems.HasErrors() {
		d.root = &section{doc: d, body: file.Body.(*hclsyntax.Body)}
	}
	return d
}

// result returns the text, and for each of its lines the number of the original line at which it stands. Without a change,
// the text is the same in every byte.
func (d *document) result() (content []byte, origins []int) {
	slices.SortStableFunc(d.edits, func(a, b splice) int { return a.from - b.from })
	origins = []int{1}
	line := 1
	done := 0
	for _, e := range append(d.edits, splice{from: len(d.content), to: len(d.content)}) {
		kept := d.content[done:e.from]
		for range bytes.Count(kept, []byte("\n")) {
			line++
			origins = append(origins, line)
		}
		for range strings.Count(e.text, "\n") {
			origins = append(origins, line)
		}
		content = slices.Concat(content, kept, []byte(e.text))
		line += bytes.Count(d.content[e.from:e.to], []byte("\n"))
		done = e.to
	}
	if len(d.edits) == 0 {
		return content, origins
	}
	rest, putBack := setServerAside(content)
	return putBack(hclwrite.Format(rest)), origins
}

func (d *document) insert(at int, text string) { d.edits = append(d.edits, splice{at, at, text}) }

func (d *document) replace(old hcl.Range, text string) {
	d.edits = append(d.edits, splice{old.Start.Byte, old.End.Byte, text})
}

func (s *section) children(kinds ...string) []*section {
	if s == nil {
		return nil
	}
	var all []*section
	for _, block := range s.body.Blocks {
		if slices.Contains(kinds, block.Type) {
			all = append(all, &section{s.doc, block, block.Body})
		}
	}
	return all
}

func (s *section) child(kind string) *section { return cmp.Or(s.children(kind)...) }

// has reports whether any of the keys or blocks is stated.
func (s *section) has(names ...string) bool {
	isStated := func(name string) bool { return s.body.Attributes[name] != nil || s.child(name) != nil }
	return s != nil && slices.ContainsFunc(names, isStated)
}

// line returns the line of a key or a block, or 0.
func (s *section) line(name string) int {
	if !s.has(name) {
		return 0
	}
	if inner := s.child(name); inner != nil {
		return inner.block.TypeRange.Start.Line
	}
	return s.body.Attributes[name].NameRange.Start.Line
}

func (s *section) value(key string) string { return cmp.Or(s.list(key)...) }

func (s *section) list(key string) []string {
	values, _ := s.literals(key)
	return values
}

// literals reads a list, or a single value in its place. It evaluates no expression.
func (s *section) literals(key string) (values []string, valid bool) {
	if s == nil || s.body.Attributes[key] == nil {
		return nil, true
	}
	elements := []hclsyntax.Expression{s.body.Attributes[key].Expr}
	if tuple, isList := elements[0].(*hclsyntax.TupleConsExpr); isList {
		elements = tuple.Exprs
	}
	for _, element := range elements {
		if _, isUnquoted := element.(*hclsyntax.LiteralValueExpr); isUnquoted {
			values = append(values, string(element.Range().SliceBytes(s.doc.content)))
			continue
		}
		quoted, isQuoted := element.(*hclsyntax.TemplateExpr)
		if !isQuoted || !quoted.IsStringLiteral() {
			return nil, false
		}
		value, _ := quoted.Value(nil) // A literal has no errors.
		values = append(values, strings.TrimSpace(value.AsString()))
	}
	return values, true
}

// add appends lines to the section.
func (s *section) add(format string, arguments ...any) {
	if s == nil {
		return
	}
	lines := fmt.Sprintf(format, arguments...) + "\n"
	if s.block == nil {
		s.doc.insert(len(s.doc.content), "\n"+lines)
		return
	}
	s.unfold()
	s.doc.insert(s.block.CloseBraceRange.Start.Byte, lines)
}

// unfold spreads a block of one line over several, because only then it can take further keys.
func (s *section) unfold() {
	end := s.block.CloseBraceRange.Start.Byte
	braceHasOwnLine := bytes.HasSuffix(bytes.TrimRight(s.doc.content[:end], " \t"), []byte("\n"))
	if braceHasOwnLine || s.doc.unfolded[s.block] {
		return
	}
	s.doc.unfolded[s.block] = true
	s.doc.insert(s.block.OpenBraceRange.End.Byte, "\n")
	s.doc.insert(end, "\n")
}

// setList may be called once for a key. It leaves a wrong value to the node's parser.
func (s *section) setList(key string, values []string) {
	stated, valid := s.literals(key)
	switch {
	case s == nil, !valid, slices.Equal(stated, values):
	case s.body.Attributes[key] == nil:
		s.add("%s = %s", key, clusterdir.HCLList(values))
	default:
		s.doc.replace(s.body.Attributes[key].Expr.Range(), clusterdir.HCLList(values))
	}
}

func (s *section) remove() { s.doc.replace(s.block.Range(), "") }
