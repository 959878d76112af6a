// Package hcldepth parses the files of Packer and Terraform within limits, which the parser and the evaluator lack. Package
// hclfile parses node.hcl.
package hcldepth

import (
	"fmt"
	"regexp"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const (
	maxDepth = 64
	// maxOperators also limits chains without brackets, such as !!!a and a[0][0][0], in which each link is a level.
	maxOperators = 20_000
)

// hugeExponent matches numbers whose digits would take very long to print.
var hugeExponent = regexp.MustCompile(`[eE][+-]?\d{4}`)

// Parse refuses a file that would overflow the stack, and makes an expression fail that would take very long to evaluate.
func Parse(content []byte, path string) (*hclsyntax.Body, error) {
	return new(Budget).Parse(content, path)
}

// Parse is [Parse] for files whose expressions refer to each other.
func (b *Budget) Parse(content []byte, path string) (*hclsyntax.Body, error) {
	if err := check(content, path); err != nil {
		return nil, err
	}
	file, problems := hclsyntax.ParseConfig(content, path, hcl.InitialPos)
	if problems.HasErrors() {
		return nil, problems
	}
	body := file.Body.(*hclsyntax.Body)
	b.meterGrowth(body)
	return body, nil
}

// check leaves syntax errors to the parser.
func check(content []byte, path string) error {
	tokens, _ := hclsyntax.LexConfig(content, path, hcl.InitialPos)
	depth := 0
	operators := 0
	for _, t := range tokens {
		switch t.Type {
		case hclsyntax.TokenOBrace, hclsyntax.TokenOBrack, hclsyntax.TokenOParen,
			hclsyntax.TokenTemplateInterp, hclsyntax.TokenTemplateControl:
			depth++
			operators++
		case hclsyntax.TokenCBrace, hclsyntax.TokenCBrack, hclsyntax.TokenCParen, hclsyntax.TokenTemplateSeqEnd:
			depth = max(depth-1, 0)
		case hclsyntax.TokenBang, hclsyntax.TokenQuestion, hclsyntax.TokenAnd, hclsyntax.TokenOr,
			hclsyntax.TokenPlus, hclsyntax.TokenMinus, hclsyntax.TokenStar, hclsyntax.TokenSlash, hclsyntax.TokenPercent,
			hclsyntax.TokenEqualOp, hclsyntax.TokenNotEqual, hclsyntax.TokenLessThan, hclsyntax.TokenLessThanEq,
			hclsyntax.TokenGreaterThan, hclsyntax.TokenGreaterThanEq:
			operators++
		case hclsyntax.TokenNumberLit:
			if hugeExponent.Match(t.Bytes) {
				return fmt.Errorf("%s:%d: the number is out of range", path, t.Range.Start.Line)
			}
		}
		if depth > maxDepth {
			return hints.With(fmt.Errorf("%s:%d: brackets are nested more than %d levels deep", path, t.Range.Start.Line, maxDepth),
				"close the brackets, or restore the file from version control")
		}
		if operators > maxOperators {
			return hints.With(fmt.Errorf("%s:%d: the file has more than %d brackets and operators", path, t.Range.Start.Line, maxOperators),
				"split the file, or restore it from version control")
		}
	}
	return nil
}
