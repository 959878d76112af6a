package revision

import (
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// attribute is a value with its path, such as "snapshot.sink.s3.bucket".
type attribute struct {
	name string
	// value is the content of a string if isString is set, and otherwise the source of an expression.
	value    string
	isString bool
}

// maxDepth limits the recursion. Anything deeper is one expression.
const maxDepth = 16

// flatten lists the attributes of HCL, and evaluates nothing. It reads tokens, because the parser refuses the older syntax
// of node.hcl's server block. It accepts any text, because the owner of each file reports its mistakes.
func flatten(content []byte) []attribute {
	lexed, _ := hclsyntax.LexConfig(content, "", hcl.InitialPos)
	var tokens hclsyntax.Tokens
	for _, t := range lexed {
		if t.Type == hclsyntax.TokenComment && strings.HasSuffix(string(t.Bytes), "\n") {
			t.Type = hclsyntax.TokenNewline
		}
		if t.Type != hclsyntax.TokenComment && t.Type != hclsyntax.TokenEOF {
			tokens = append(tokens, t)
		}
	}
	return flattenBody("", tokens, 0)
}

func flattenBody(prefix string, body hclsyntax.Tokens, depth int) []attribute {
	var all []attribute
	for _, item := range splitItems(body) {
		name, value := cutName(item)
		all = append(all, flattenValue(prefix+name, value, depth+1)...)
	}
	return all
}

func flattenValue(name string, value hclsyntax.Tokens, depth int) []attribute {
	expression := []attribute{{name: name, value: source(value)}}
	switch {
	case depth > maxDepth:
		return expression
	case len(value) > 0 && string(value[0].Bytes) == "concat" && isEnclosed(value[1:]):
		return flattenElements(name, value[2:len(value)-1], depth)
	case !isEnclosed(value):
		return expression
	}
	inner := value[1 : len(value)-1]
	switch value[0].Type {
	case hclsyntax.TokenOQuote:
		return []attribute{{name, unescape(source(inner)), true}}
	case hclsyntax.TokenOHeredoc:
		return []attribute{{name, source(inner), true}}
	case hclsyntax.TokenOBrack:
		if all := flattenElements(name+"[]", inner, depth); all != nil {
			return all
		}
	case hclsyntax.TokenOBrace:
		if all := flattenBody(name+".", inner, depth); all != nil {
			return all
		}
	}
	return expression
}

func flattenElements(name string, elements hclsyntax.Tokens, depth int) []attribute {
	var all []attribute
	for _, element := range splitItems(elements) {
		all = append(all, flattenValue(name, element, depth+1)...)
	}
	return all
}

// cutName separates the name of an attribute, or the type and the labels of a block, from the rest.
func cutName(item hclsyntax.Tokens) (name string, value hclsyntax.Tokens) {
	var words []string
	for i, t := range item {
		switch t.Type {
		case hclsyntax.TokenEqual, hclsyntax.TokenColon:
			return strings.Join(words, "."), item[i+1:]
		case hclsyntax.TokenOBrace:
			return strings.Join(words, "."), item[i:]
		case hclsyntax.TokenOQuote, hclsyntax.TokenCQuote:
		default:
			words = append(words, unescape(string(t.Bytes)))
		}
	}
	return "", item
}

// splitItems splits at the commas and line ends outside brackets.
func splitItems(tokens hclsyntax.Tokens) []hclsyntax.Tokens {
	var items []hclsyntax.Tokens
	var start, depth int
	for i, t := range tokens {
		depth += nesting(t)
		isSeparator := t.Type == hclsyntax.TokenNewline || t.Type == hclsyntax.TokenComma
		if isSeparator && depth == 0 {
			items = append(items, tokens[start:i])
			start = i + 1
		}
	}
	items = append(items, tokens[start:])
	return slices.DeleteFunc(items, func(item hclsyntax.Tokens) bool { return len(item) == 0 })
}

// isEnclosed reports whether the last token closes the first.
func isEnclosed(tokens hclsyntax.Tokens) bool {
	depth := 0
	for i, t := range tokens {
		depth += nesting(t)
		if depth <= 0 {
			return i > 0 && i == len(tokens)-1
		}
	}
	return false
}

func nesting(t hclsyntax.Token) int {
	switch t.Type {
	case hclsyntax.TokenOBrace, hclsyntax.TokenOBrack, hclsyntax.TokenOParen, hclsyntax.TokenOQuote, hclsyntax.TokenOHeredoc:
		return 1
	case hclsyntax.TokenCBrace, hclsyntax.TokenCBrack, hclsyntax.TokenCParen, hclsyntax.TokenCQuote, hclsyntax.TokenCHeredoc:
		return -1
	}
	return 0
}

// source returns the text of tokens, with one space in place of any layout.
func source(tokens hclsyntax.Tokens) string {
	var b strings.Builder
	end := 0
	for _, t := range tokens {
		if t.Type == hclsyntax.TokenNewline {
			continue
		}
		if b.Len() > 0 && t.Range.Start.Byte > end {
			b.WriteByte(' ')
		}
		b.Write(t.Bytes)
		end = t.Range.End.Byte
	}
	return b.String()
}

func unescape(literal string) string {
	plain, err := strconv.Unquote(`"` + literal + `"`)
	if err != nil {
		return literal
	}
	return plain
}
