package secrets

import (
	"bytes"
	"slices"
	"strings"
)

// HasServerToken reports whether a text contains a token of Vault or OpenBao, also one from before Vault 1.10 (s.…),
// which in the files of other programs is usually a name.
func HasServerToken(text string) bool {
	return HoldsToken([]byte(text)) && slices.ContainsFunc(vaultToken().FindAllString(text, -1), isServerToken)
}

// isServerToken reports whether a match of vaultToken is a token and not the name of a host, such as s.example, which
// is in lower case.
func isServerToken(match string) bool { return match[0] == 'h' || strings.ToLower(match) != match }

// HoldsToken reports whether the bytes contain something with the form of a server's token. It is the expression
// vaultToken written out, since it runs over all processes every ten seconds.
func HoldsToken(b []byte) bool {
	for from := 0; ; {
		dot := bytes.IndexByte(b[from:], '.')
		if dot < 0 {
			return false
		}
		dot += from
		from = dot + 1
		start, fewest := 0, 0
		switch {
		case dot >= 3 && b[dot-3] == 'h' && b[dot-2] == 'v' && isKind(b[dot-1]):
			start, fewest = dot-3, 20
		case dot >= 1 && isKind(b[dot-1]):
			start, fewest = dot-1, 24
		default:
			continue
		}
		if start > 0 && isWord(b[start-1]) {
			continue
		}
		n := 0
		for _, c := range b[dot+1:] {
			if !(isWord(c) && c != '_' || fewest == 20 && (c == '_' || c == '-')) {
				break
			}
			if n++; n == fewest {
				return true
			}
		}
	}
}

func isKind(c byte) bool { return c == 's' || c == 'b' || c == 'r' }
