package node

import (
	"bytes"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// withPlainComments replaces the bytes that are not UTF-8, if all of them are in comments: the code page of a comment does not matter, and must
// not keep a node down. Otherwise it returns the file as it is.
func withPlainComments(src []byte) []byte {
	if utf8.Valid(src) {
		return src
	}
	replacement := []byte(string(utf8.RuneError))
	plain := bytes.ToValidUTF8(src, replacement)
	tokens, _ := hclsyntax.LexConfig(plain, "", hcl.InitialPos) // the parser reports the errors
	for _, token := range tokens {
		if token.Type != hclsyntax.TokenComment && bytes.Contains(token.Bytes, replacement) {
			return src
		}
	}
	return plain
}
