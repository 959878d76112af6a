package hclfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// value returns the canonical value of an attribute, and reports what is wrong with it. It evaluates no expression,
// because nested for expressions could run for hours.
func (d *decoder) value(in *Block, k Key, e hclsyntax.Expression) cty.Value {
	switch k.Type {
	case List:
		return d.list(in, k, e)
	case Object:
		return d.object(in, k, e)
	case Bool:
		k.Format = boolean
		if word := hcl.ExprAsKeyword(e); word != "" { // True, yes
			return k.canonical(in, word, e.Range())
		}
		return d.text(in, k, e, "true or false")
	}
	return d.text(in, k, e, "a string")
}

func (d *decoder) text(in *Block, k Key, e hclsyntax.Expression, want string) cty.Value {
	text, ok := d.literal(e)
	if !ok {
		in.Fail(e.Range(), literalHint(e), "%s must be %s", k.Name, want)
		return cty.StringVal("")
	}
	return k.canonical(in, text, e.Range())
}

func (d *decoder) list(in *Block, k Key, e hclsyntax.Expression) cty.Value {
	items := elements(e)
	if len(items) == 0 && k.NonEmpty {
		hint := "add a value"
		if _, err := k.Parse(""); err != nil { // its hint says what a value looks like
			hint = hints.Of(err)
		}
		in.Fail(e.Range(), hint, "%s is empty", k.Name)
	}
	var values []cty.Value
	for _, item := range items {
		values = append(values, d.text(in, k, item, "a list of strings"))
	}
	return cty.TupleVal(values)
}

// elements reads a single value as a list of one.
func elements(e hclsyntax.Expression) []hclsyntax.Expression {
	if tuple, ok := e.(*hclsyntax.TupleConsExpr); ok {
		return tuple.Exprs
	}
	return []hclsyntax.Expression{e}
}

func (d *decoder) object(in *Block, k Key, e hclsyntax.Expression) cty.Value {
	const want, hint = "an object of strings", `write { NAME = "VALUE" }`
	object, ok := e.(*hclsyntax.ObjectConsExpr)
	if !ok {
		in.Fail(e.Range(), hint, "%s must be %s", k.Name, want)
		return cty.EmptyObjectVal
	}
	values := map[string]cty.Value{}
	for _, item := range object.Items {
		name, ok := hcl.ExprAsKeyword(item.KeyExpr), true
		if name == "" {
			name, ok = d.literal(item.KeyExpr.(*hclsyntax.ObjectConsKeyExpr).Wrapped)
		}
		if !ok {
			in.Fail(item.KeyExpr.Range(), hint, "%s must be %s", k.Name, want)
			continue
		}
		values[name] = d.text(in, k, item.ValueExpr, want)
	}
	return cty.ObjectVal(values)
}

// literal returns a string, a number or a boolean as text. A number stays as it was written, so that an id keeps its
// leading zeros.
func (d *decoder) literal(e hclsyntax.Expression) (string, bool) {
	switch e := e.(type) {
	case *hclsyntax.LiteralValueExpr:
		return string(e.Range().SliceBytes(d.src)), !e.Val.IsNull()
	case *hclsyntax.UnaryOpExpr:
		_, number := e.Val.(*hclsyntax.LiteralValueExpr)
		return string(e.Range().SliceBytes(d.src)), number && e.Op == hclsyntax.OpNegate
	case *hclsyntax.TemplateExpr:
		var text strings.Builder
		for _, part := range e.Parts {
			l, ok := part.(*hclsyntax.LiteralValueExpr)
			if !ok || l.Val.Type() != cty.String {
				return "", false
			}
			text.WriteString(l.Val.AsString())
		}
		return text.String(), true
	}
	return "", false
}

// literalHint says how to replace an expression by a literal.
func literalHint(e hclsyntax.Expression) string {
	switch e.(type) {
	case *hclsyntax.LiteralValueExpr: // null
		return "set a value, or remove the key"
	case *hclsyntax.TupleConsExpr:
		return "write one value, without these brackets"
	case *hclsyntax.TemplateExpr, *hclsyntax.TemplateWrapExpr:
		return "the file has no variables: write the value itself, with $${ for the characters ${"
	}
	return "write the value itself, in double quotes; the file has no variables or functions"
}

// canonical checks a text against the key, and reports an error at this place.
func (k Key) canonical(in *Block, text string, at hcl.Range) cty.Value {
	value, err := k.Parse(text)
	if trimmed := strings.TrimFunc(text, blank); err != nil && trimmed != text {
		value, err = k.Parse(trimmed) // only now, so that a text that is valid with its spaces keeps them
	}
	if err != nil {
		problem, hint := hints.Line(err), hints.Of(err)
		if k.Type == List && k.several(text) {
			hint = `write a list, with quotes around each value: ["FIRST", "SECOND"]`
		}
		in.Fail(at, hint, "%s", problem)
	}
	return cty.StringVal(value)
}

// Parse checks a text against the key, and returns its canonical spelling.
func (k Key) Parse(text string) (string, error) {
	if k.OneOf != nil {
		i := slices.IndexFunc(k.OneOf, func(word string) bool { return strings.EqualFold(word, text) })
		if i < 0 {
			hint := `use "` + strings.Join(k.OneOf, `" or "`) + `"`
			return "", hints.With(fmt.Errorf("%s has an unsupported value", k.Name), hint)
		}
		text = k.OneOf[i]
	}
	if k.Format == nil {
		return text, nil
	}
	return k.Format(k.Name, text)
}

// several reports whether a text consists of valid values with commas or spaces between them.
func (k Key) several(text string) bool {
	parts := strings.Fields(strings.ReplaceAll(text, ",", " "))
	return len(parts) > 1 && !slices.ContainsFunc(parts, func(part string) bool {
		_, err := k.Parse(part)
		return err != nil
	})
}
