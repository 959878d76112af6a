package hclfile

import (
	"bytes"
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"unicode"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Syntax returns the tree that [Decode] reads, and the text that its ranges refer to. Foreign blocks are empty in both. The
// library's parser alone refuses some valid files, and has no limits.
func Syntax(name string, src []byte, schema Schema) (*hclsyntax.Body, []byte, error) {
	file := newFile(name)
	body, src := parse(name, src, schema, file)
	return body, src, file.Err()
}

// parse returns the syntax tree of a file and the text that its ranges refer to, or nil after it has added an error.
func parse(name string, src []byte, schema Schema, top *Block) (*hclsyntax.Body, []byte) {
	errs := top.errs
	src, err := text.UTF8(withPlainComments(src))
	if err != nil {
		at := top.Start()
		problem, hint := hints.Line(err), hints.Of(err)
		if l, ok := errors.AsType[*text.LineError](err); ok {
			at.Start.Line, problem = l.Line, l.Problem
		}
		errs.add(at, hint, "%s", problem)
		return nil, nil
	}
	tokens, _ := hclsyntax.LexConfig(src, name, hcl.InitialPos) // the parser reports the errors
	if at, deep := tooDeep(tokens); deep {
		errs.add(at, "the file needs no more than four levels", "brackets are nested too deeply")
		return nil, nil
	}
	src = withPlainSpaces(src, tokens)
	top.texts = cutForeign(src, tokens, schema)
	file, diags := hclsyntax.ParseConfig(src, name, hcl.InitialPos)
	if diags.HasErrors() {
		addSyntaxErrors(name, src, diags, errs)
		return nil, nil
	}
	return file.Body.(*hclsyntax.Body), src
}

// withPlainComments replaces the bytes that are not UTF-8 if all of them are in comments, whose code page does not
// matter. Otherwise it returns the file as it is.
func withPlainComments(src []byte) []byte {
	if utf8.Valid(src) {
		return src
	}
	replacement := []byte(string(utf8.RuneError))
	plain := bytes.ToValidUTF8(src, replacement)
	tokens, _ := hclsyntax.LexConfig(plain, "", hcl.InitialPos)
	for _, token := range tokens {
		if token.Type != hclsyntax.TokenComment && bytes.Contains(token.Bytes, replacement) {
			return src
		}
	}
	return plain
}

// withPlainSpaces replaces the no-break spaces between tokens that text from a web page contains. Nobody can see them,
// so an error would not help. Strings stay as they are.
func withPlainSpaces(src []byte, tokens hclsyntax.Tokens) []byte {
	plain := bytes.Clone(src)
	for _, t := range tokens {
		if t.Type == hclsyntax.TokenInvalid && t.Bytes[0] >= utf8.RuneSelf && len(bytes.TrimFunc(t.Bytes, blank)) == 0 {
			copy(plain[t.Range.Start.Byte:], bytes.Repeat([]byte(" "), len(t.Bytes)))
		}
	}
	return plain
}

// blank reports whether a character is white space, or a space without a width.
func blank(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' }

// maxDepth limits the recursion of the parser.
const maxDepth = 16

// tooDeep finds brackets that are nested deeper than maxDepth, before the parser follows them. Operators count as
// brackets that never close, because the parser recurses into their right side.
func tooDeep(tokens hclsyntax.Tokens) (hcl.Range, bool) {
	depth := 0
	for _, t := range tokens {
		switch t.Type {
		case hclsyntax.TokenOBrace, hclsyntax.TokenOBrack, hclsyntax.TokenOParen,
			hclsyntax.TokenTemplateInterp, hclsyntax.TokenTemplateControl,
			hclsyntax.TokenMinus, hclsyntax.TokenBang, hclsyntax.TokenQuestion:
			if depth++; depth > maxDepth {
				return t.Range, true
			}
		case hclsyntax.TokenCBrace, hclsyntax.TokenCBrack, hclsyntax.TokenCParen, hclsyntax.TokenTemplateSeqEnd:
			depth = max(depth-1, 0)
		}
	}
	return hcl.Range{}, false
}

// addSyntaxErrors adds only the first error, because the parser loses its place there: one missing quote makes it
// complain about each of the following lines. If the only errors are keys that are set twice, it adds them all.
func addSyntaxErrors(name string, src []byte, diags hcl.Diagnostics, errs *Errors) {
	const redefined = "Attribute redefined"
	rank := func(d *hcl.Diagnostic) int {
		switch {
		case d.Summary == redefined:
			return len(src) + 2
		case d.Subject == nil, d.Summary == "Unclosed configuration block": // which is noticed at the end of the file
			return len(src) + 1
		}
		return d.Subject.Start.Byte
	}
	first := slices.MinFunc(diags, func(a, b *hcl.Diagnostic) int { return cmp.Compare(rank(a), rank(b)) })
	switch key := unquotedKey(src, first); {
	case first.Summary == redefined:
		for _, d := range diags {
			errs.addDiagnostic(name, d)
		}
	case hasBareQuoteInTemplate(src, first):
		errs.add(*first.Subject, "between {{ and }}, write \\\" or a backquote in place of each double quote",
			"a double quote in the template ends the value")
	case key != "":
		errs.add(*first.Subject, quoteHint, "the value of %s is not in quotes", key)
	case first.Summary == "Invalid number literal": // an IP address in a list
		errs.add(*first.Subject, quoteHint, "a value is not in quotes")
	default:
		errs.addDiagnostic(name, first)
	}
}

const quoteHint = "put double quotes around each value that is not a number, true or false"

// lineOf returns the line of an error, or nil if the error has no place.
func lineOf(src []byte, d *hcl.Diagnostic) []byte {
	if d.Subject == nil {
		return nil
	}
	start := bytes.LastIndexByte(src[:min(d.Subject.Start.Byte, len(src))], '\n') + 1
	line, _, _ := bytes.Cut(src[start:], []byte("\n"))
	return line
}

// hasBareQuoteInTemplate finds a template that was copied from go-sockaddr's manual, such as {{ GetInterfaceIP "eth0" }}.
func hasBareQuoteInTemplate(src []byte, d *hcl.Diagnostic) bool {
	return regexp.MustCompile(`"[^"]*\{\{[^}]*[^\\}]"[^}]*\}\}`).Match(lineOf(src, d))
}

// unquotedKey returns the key on the line of an error if its value needs quotes, as in every = 6h.
func unquotedKey(src []byte, d *hcl.Diagnostic) string {
	found := regexp.MustCompile(`^(?:[^#{]*\{)?\s*([a-z_]+)\s*=\s*\[?\s*([\w/*][^\s,;\]}]*)`).FindSubmatch(lineOf(src, d))
	if found == nil {
		return ""
	}
	value := string(found[2])
	if _, err := strconv.Atoi(value); err == nil || value == "true" || value == "false" {
		return ""
	}
	return string(found[1])
}
