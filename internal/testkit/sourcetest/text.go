package sourcetest

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"strings"
)

// Unknown stands for a part of a text that is known only at run time.
const Unknown = "…"

// Text is a string in the source, with all that is joined to it.
type Text struct {
	At    token.Position
	Value string
}

// Matches reports whether the text can have a value at run time.
func (t Text) Matches(value string) bool {
	if !strings.Contains(t.Value, Unknown) {
		return t.Value == value
	}
	for part := range strings.SplitSeq(t.Value, Unknown) {
		var found bool
		_, value, found = strings.Cut(value, part)
		if !found {
			return false
		}
	}
	return true
}

// Texts returns the texts in a piece of code. A command line that is put together from words is one text. A constant
// counts where it is used.
func (s *Source) Texts(root ast.Node) []Text {
	var all []Text
	ast.Inspect(root, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			_, isConstant := s.info.Defs[spec.Names[0]].(*types.Const)
			return !isConstant
		}
		e, ok := n.(ast.Expr)
		if !ok {
			return true
		}
		value, unknown := s.evaluate(e)
		if len(unknown) == 1 && unknown[0] == e {
			return true
		}
		all = append(all, Text{s.Position(e), value})
		for _, part := range unknown {
			all = append(all, s.Texts(part)...)
		}
		return false
	})
	return all
}

// Constant returns the value of a string literal or of a named constant, or else "".
func (s *Source) Constant(e ast.Expr) string {
	var value constant.Value
	if named, ok := s.objectOf(e).(*types.Const); ok {
		value = named.Val()
	}
	if literal, ok := e.(*ast.BasicLit); ok {
		value = constant.MakeFromLiteral(literal.Value, literal.Kind, 0)
	}
	if value == nil || value.Kind() != constant.String {
		return ""
	}
	return constant.StringVal(value)
}

// Callee returns the function of a call, as in "strings.Cut" and "(clusterdir.Directory).Command", or else "".
func (s *Source) Callee(call *ast.CallExpr) string {
	if f, ok := s.objectOf(call.Fun).(*types.Func); ok {
		return strings.Replace(f.FullName(), module+"internal/", "", 1)
	}
	return ""
}

// objectOf returns what an expression names, or nil.
func (s *Source) objectOf(e ast.Expr) types.Object {
	switch e := e.(type) {
	case *ast.Ident:
		return s.info.Uses[e]
	case *ast.SelectorExpr:
		return s.info.Uses[e.Sel]
	}
	return nil
}

// evaluate returns the text of an expression, and the parts for which that text contains [Unknown].
func (s *Source) evaluate(e ast.Expr) (string, []ast.Expr) {
	if value := s.Constant(e); value != "" {
		return value, nil
	}
	switch e := e.(type) {
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return s.join("", e.X, e.Y)
		}
	case *ast.CompositeLit:
		if len(e.Elts) > 0 && s.Constant(e.Elts[0]) == "imagebuild" {
			return s.join(" ", e.Elts...)
		}
	case *ast.CallExpr:
		switch s.Callee(e) {
		case "hints.Quote":
			return s.join(" ", e.Args...)
		case "(clusterdir.Directory).Command":
			words, unknown := s.join(" ", e.Args...)
			return "imagebuild " + words + " DIR", unknown
		}
	}
	return Unknown, []ast.Expr{e}
}

func (s *Source) join(separator string, parts ...ast.Expr) (string, []ast.Expr) {
	var values []string
	var all []ast.Expr
	for _, part := range parts {
		value, unknown := s.evaluate(part)
		values = append(values, value)
		all = append(all, unknown...)
	}
	return strings.Join(values, separator), all
}
