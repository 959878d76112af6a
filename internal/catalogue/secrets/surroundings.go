package secrets

import (
	"bytes"
	"path"
	"strings"
)

// An unseal key is random bytes, like digests and the keys of other programs. The more common its form is, the more its
// surroundings have to say.

// These expressions match a label or a path in lower case.
var (
	rootLabel    = pattern(`(^|[^a-z])root([ _-]?(token|key))?$`)
	tokenLabel   = pattern(`(token|login|auth|bearer|root)$`)
	keyLabel     = pattern(`(^|[^a-z_-])((vault|bao|master|shamir)[_-]?)?(k|keys?|shar[ed]s?)$`)
	unsealLabel  = pattern(`(\b|_)unseal(\.sh)?$|operator\W+(unseal|rekey|generate-root)(\s+-\S+(\s+[^-\s]\S*)?)*$`)
	foreignLabel = pattern(`(sha|sum|hash|digest|hmac|integrity|nonce|encrypt|gossip|consul|nomad|pass|priv|pub|preshared|current_|previous_)[a-z_.-]*$`)
	unsealPath   = pattern(`(unseal|recovery[_.-]?(key|share))[^/]*(/[^/]*)?$|(vault|bao).*(key|shar[ed]|init)[^/]*$`)
)

// These expressions match the line before a share: "KEY1=", and "alice: ".
var (
	numberedLine = pattern(`(?i)^\W*(export )?(key|share)[ _]?\d\W+$`)
	holderLine   = pattern(`^[-*\s]*[A-Za-z .]{2,24}:\s+$`)
)

// mostOfLine is how many bytes of a line count on each side of a word.
const mostOfLine = 256

func lineBefore(b []byte, at int) []byte {
	line := b[max(0, at-mostOfLine):at]
	return line[bytes.LastIndexAny(line, "\n\x00")+1:]
}

func isLetter(c byte) bool { return isLower(c) || isUpper(c) }

// label returns the line before a word in lower case, up to its last letter. For the first element of a list, it returns
// the line that opens the list.
func label(b []byte, at int) string {
	end := at
	for end > max(0, at-longestName) && !isLetter(b[end-1]) {
		end--
	}
	ofEarlierLine, _, crossesLines := bytes.Cut(b[end:at], []byte("\n"))
	if crossesLines && !bytes.ContainsAny(ofEarlierLine, `:[(\`) {
		return ""
	}
	return strings.ToLower(string(lineBefore(b, end)))
}

// isAlone reports whether a word shares its line only with punctuation, numbers and keys.
func isAlone(b []byte, at, end int) bool {
	next := end + run(b, end, mostOfLine, func(c byte) bool { return c != '\n' && !isBase64Digit(c) })
	following, _ := keyAt(b, next)
	endsLine := next == len(b) || b[next] == '\n' || following != noKey
	return endsLine && count(lineBefore(b, at), isLetter) == 0
}

// endsBlock reports whether a word is the last line of wrapped base64, as in a certificate.
func endsBlock(b []byte, at int) bool {
	const shortestLine = 60
	before := bytes.TrimRight(b[max(0, at-mostOfLine):at], " \t\r\n")
	before = bytes.TrimSuffix(before, []byte(`\n`))
	return len(before) >= shortestLine && run(before, len(before)-shortestLine, shortestLine, isBase64Digit) == shortestLine
}

// surroundings are what a chunk and its path say. They are read at the first word that may be a key.
type surroundings struct {
	*Chunk
	known        bool
	namedForKeys bool // by its path
	unseals      bool // It contains a command that does.
	aboutServer  bool
}

func (s *surroundings) read() {
	if s.known {
		return
	}
	s.known = true
	file := strings.ToLower(s.File.Path)
	text := file + "\n" + strings.ToLower(string(s.Data))
	s.namedForKeys = unsealPath().MatchString(file) && !isForeign(path.Base(file))
	s.aboutServer = strings.Contains(text, "vault") || strings.Contains(text, "bao") || strings.Contains(text, "unseal")
	for line := range strings.Lines(text) {
		s.unseals = s.unseals || Unseals(line)
	}
}

// isForeign recognises the name of a digest, or of another kind of key.
func isForeign(name string) bool {
	return foreignLabel().MatchString(withoutShares.Replace(strings.TrimRight(name, "0123456789")))
}

// withoutShares removes the words that only begin like "sha" and "hash".
var withoutShares = strings.NewReplacer("preshared", "preshared", "shar", "", "shamir", "", "hashicorp", "")

// isKey reports whether the word at an offset is an unseal key or a recovery key.
func (s *surroundings) isKey(at int) bool {
	form, end := keyAt(s.Data, at)
	inAuditLog := bytes.HasSuffix(s.Data[:at], []byte("sha256:")) // Such digests are too many for the tests below.
	if form == noKey || inAuditLog || endsBlock(s.Data, at) {
		return false
	}
	s.read()
	alone := isAlone(s.Data, at, end)
	beginsFile := alone && s.First() && at < mostOfLine && count(s.Data[:at], isLetter) == 0
	suspect := s.unseals || s.namedForKeys
	name := label(s.Data, at)
	switch {
	case s.aboutServer && isUnsealCommand(name):
		return true
	case form != splitKey && !suspect || isForeign(name):
		return false
	}
	calledKey := keyLabel().MatchString(name)
	switch form {
	case hexKey:
		return calledKey || beginsFile
	case base64Key:
		return calledKey || alone || s.unseals
	}
	line := lineBefore(s.Data, at)
	isListed := calledKey || alone || holderLine().Match(line)
	isOnlyContent := beginsFile && !isForeign(strings.ToLower(path.Base(s.File.Path)))
	return suspect || isOnlyContent || numberedLine().Match(line) || s.aboutServer && isListed
}

func isUnsealCommand(name string) bool {
	mayBe := strings.Contains(name, "unseal") || strings.Contains(name, "operator") // spares most words the expression
	return mayBe && unsealLabel().MatchString(name)
}
