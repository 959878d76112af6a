package machines

import (
	"bytes"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// setServerAside empties the server block of a node.hcl, whose older syntax hclwrite may not read. putBack undoes that in
// the edited text.
func setServerAside(content []byte) (rest []byte, putBack func([]byte) []byte) {
	start, end, found := findServerBlock(content)
	if !found {
		return content, bytes.Clone
	}
	return slices.Concat(content[:start], content[end:]), func(edited []byte) []byte {
		from, to, _ := findServerBlock(edited)
		return slices.Concat(edited[:from], content[start:end], edited[to:])
	}
}

// findServerBlock returns the offsets of the text between its braces.
func findServerBlock(content []byte) (start, end int, found bool) {
	tokens, _ := hclsyntax.LexConfig(content, "node.hcl", hcl.InitialPos) // The node's parser reports mistakes.
	depth := 0
	for i, t := range tokens {
		switch t.Type {
		case hclsyntax.TokenOBrace:
			if depth == 0 && i > 0 && string(tokens[i-1].Bytes) == "server" {
				start = t.Range.End.Byte
			}
			depth++
		case hclsyntax.TokenCBrace:
			depth--
			if depth == 0 && start > 0 {
				return start, t.Range.Start.Byte, true
			}
		}
	}
	return 0, 0, false
}
