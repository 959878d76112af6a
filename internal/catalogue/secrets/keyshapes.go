package secrets

import (
	"bytes"
	"strings"
)

// The shapes of the secrets that `operator init`, `operator rekey` and `operator generate-root` print.

const (
	unsealKeyKind = "unseal-key"
	// longestName bounds what follows a mark up to the value: `_keys_base64": [`, and the indentation of a list.
	longestName = 96
)

// keyForm is the way in which an unseal key or a recovery key is written.
type keyForm int

const (
	noKey     keyForm = iota
	hexKey            // 32 bytes, as every SHA-256 digest has them
	base64Key         // 32 bytes: the only share, or a key of many other programs
	splitKey          // 33 bytes in either encoding: one of several shares
)

func isDigit(c byte) bool        { return c >= '0' && c <= '9' }
func isUpper(c byte) bool        { return c >= 'A' && c <= 'Z' }
func isLower(c byte) bool        { return c >= 'a' && c <= 'z' }
func isHex(c byte) bool          { return isDigit(c) || c >= 'a' && c <= 'f' }
func isAlphanumeric(c byte) bool { return isWord(c) && c != '_' }
func isBase64Digit(c byte) bool  { return isAlphanumeric(c) || c == '+' || c == '/' }

func count(b []byte, set func(byte) bool) int {
	n := 0
	for _, c := range b {
		if set(c) {
			n++
		}
	}
	return n
}

// looksRandom tells generated letters and digits from names, paths and placeholders.
func looksRandom(word []byte) bool {
	upper := count(word, isUpper)
	mixed := upper > len(word)/16 && count(word, isLower) > len(word)/16
	return mixed && (count(word, isDigit) > 0 || upper > len(word)/4)
}

// isPath recognises an absolute path, which consists of the characters of base64 too.
func isPath(word []byte) bool {
	return bytes.HasPrefix(word, []byte("/")) && bytes.Count(word, []byte("/")) > 2 && count(word, isUpper) < len(word)/4
}

// keyAt returns the form and the end of the key that begins at an offset.
func keyAt(b []byte, at int) (keyForm, int) {
	const inHelpText = "IXyR0OJnSFob" // how the example of `operator unseal -help` begins
	end := at + run(b, at, 67, isBase64Digit)
	word := b[at:end]
	padded := bytes.HasPrefix(b[end:], []byte("="))
	hex := count(word, isHex) == len(word) && count(word, isLower) > 0 && count(word, isDigit) > 0
	switch {
	case hex && len(word) == 64:
		return hexKey, end
	case hex && len(word) == 66:
		return splitKey, end
	case !looksRandom(word) || isPath(word) || bytes.HasPrefix(word, []byte(inHelpText)):
	case len(word) == 43 && padded:
		return base64Key, end + 1
	case len(word) == 44 && !padded:
		return splitKey, end
	}
	return noKey, end
}

// unsealKey requires what `operator init` prints: "Unseal Key 1: …", or its JSON. A key that is encrypted to its holder is
// much longer.
func unsealKey(b []byte, at, end int) bool {
	isPlain := func(from int) bool {
		n := run(b, from, 100, isBase64)
		return n >= 40 && n < 100
	}
	if b[at] == '"' {
		return isPlain(end + run(b, end, 64, func(c byte) bool { return strings.IndexByte(" :[\"\r\n\t", c) >= 0 }))
	}
	digits := run(b, end, 3, isDigit)
	end += digits
	return digits > 0 && bytes.HasPrefix(b[end:], []byte(": ")) && isPlain(end+2)
}

// toValue matches the punctuation between a name and its first value in a script, in YAML, and in JSON that may be escaped.
const toValue = `(?:\\[nrt]|[-\s"'\\:=\[\]()|>*` + "`" + `])+`

var (
	keyName = pattern(`(?i)^(?:(?:unseal|recovery)[ _.-]?(?:key|share)s?|keys_base64)` +
		`(?:[ _-]?(?:b64|base64|hex))?(?:[ _#\[-]{0,2}\d{1,3})?` + toValue)
	rootTokenName = pattern(`(?i)^root[ _-]?token` + toValue)
	uuid          = pattern(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
)

// namedKey requires a key after a name such as UNSEAL_KEY_1 or recovery_keys_hex.
func namedKey(b []byte, at, end int) bool {
	name := keyName().Find(b[at:min(len(b), end+longestName)])
	if name == nil {
		return false
	}
	form, _ := keyAt(b, at+len(name))
	return form != noKey
}

// shortTokenAt reports whether a prefix and 24 random characters begin at an offset. Vault from 1.10 on gives this form
// with "hvs." to root tokens. With "s.", it is the form of any token of OpenBao or an older Vault.
func shortTokenAt(b []byte, at int, prefix string) bool {
	const length = 24
	from := at + len(prefix)
	return bytes.HasPrefix(b[at:], []byte(prefix)) && exactly(isBase64URL, length)(b, at, from) && looksRandom(b[from:from+length])
}

// namedRootToken requires a token without the prefix "hvs." after a name such as root_token. Vault before 1.0 used UUIDs.
func namedRootToken(b []byte, at, end int) bool {
	name := rootTokenName().Find(b[at:min(len(b), end+longestName)])
	if name == nil {
		return false
	}
	at += len(name)
	id := uuid().Find(b[at:min(len(b), at+longestName)])
	return shortTokenAt(b, at, "s.") || count(id, isLower) > 0 && isValue(id)
}
