package secrets

import (
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/vault/backends"
)

// Redacted stands where a secret was.
const Redacted = "[redacted]"

// redactedNumber stands for the digits of NAME=1234, which must stay valid both as a setting and inside a quoted text.
const redactedNumber = "0000"

// RedactAccounts replaces the password hashes in passwd(5), shadow(5) and their group forms: the
// second of the fields with colons.
func RedactAccounts(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		fields := strings.Split(line, ":")
		if len(fields) > 1 {
			fields[1] = redactHash(fields[1])
			lines[i] = strings.Join(fields, ":")
		}
	}
	return strings.Join(lines, "\n")
}

// redactHash keeps everything in a password field but the hash: "" (no password), "*" and "!…"
// (locked), "x" (in the other file), and the hash method.
func redactHash(field string) string {
	locked := strings.TrimLeft(field, "!")
	marks := field[:len(field)-len(locked)]
	switch locked {
	case "", "*", "x":
		return field
	}
	if method := crypt().FindStringSubmatch(locked); method != nil {
		return marks + "$" + method[1] + "$" + Redacted
	}
	return marks + Redacted
}

// pattern is compiled on first use, since most runs need few of them.
func pattern(text string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })
}

var (
	crypt = pattern(`\$(1|2[abxy]?|5|6|7|y|gy|md5|sha1|argon2(?:i|d|id)|pbkdf2[a-z0-9-]*)\$[./A-Za-z0-9=,$+-]{8,}`)
	// A truncated block without an END line is a secret too.
	privateKey = pattern(`(?s)(-----BEGIN [A-Z0-9 ]*PRIVATE KEY(?: BLOCK)?-----).*?(-----END [A-Z0-9 ]*PRIVATE KEY(?: BLOCK)?-----|\z)`)
	// Service, batch, recovery tokens of Vault and OpenBao, and the short forms from before 1.10.
	vaultToken = pattern(`\b(?:hv[sbr]\.[A-Za-z0-9_-]{20,}|[sbr]\.[A-Za-z0-9]{24,})`)
	// key = "value" of HCL and JSON, key=value of environments, by the name of the key.
	assignment = pattern(`(?i)([a-z0-9_.-]*(?:passw(?:or)?d|passphrase|secret|secret_?(?:access_?)?key|token|api_?key|access_?key|private_?key|` +
		`(?:unseal|recovery)_?key[_0-9]*)s?"?\s*[:=]\s*)("[^"\n]+"|[^\s"',;{}\[\]]{8,})`)
	// key=value and "key":"value" in a line of a log.
	loggedValue = pattern(`(?i)((?:passw(?:or)?d|passphrase|secret|token|(?:secret|api|access|private)_?key)(?:=|"\s*:\s*))` +
		`("[^"\n]+"|[^\s"',;{}\[\]]{8,})`)
	// The same for names of a server's configuration that mean something else elsewhere.
	serverAssignment = sync.OnceValue(func() *regexp.Regexp {
		names := strings.Join(append(backends.SecretNames(), "credentials", "key", "key_hex", "secret_id"), "|")
		return regexp.MustCompile(`(?i)(\b(?:` + names + `)"?\s*[:=]\s*)("(?:\\.|[^"\\\n])+"|\d+\b)`)
	})
	// A password in a connection string, where it may be short or in single quotes.
	passwordArgument = pattern(`(?i)(password=)('[^'\n]+'|[^\s"'\\;&]+)`)
	// The beginning of a here-document of HCL with the name of a secret.
	secretDocument = pattern(`(?i)(?:passw(?:or)?d|passphrase|secret|token|key|credentials|pin|secret_id|auth_info)"?\s*=\s*<<-?([a-z0-9_]+)\r?\n`)
	// user:password@ of a URL.
	userinfo = pattern(`(://[^/\s:@]*):([^/\s@]+)@`)
	// Credentials with their value, on the kernel command line and in a unit file.
	credential = pattern(`((?:systemd\.set_credential(?:_binary)?|SetCredential(?:Encrypted)?)=[^:\s]+):\S+`)
)

// Redact redacts secrets in any text by their format, and by the names of their keys.
func Redact(s string) string {
	s = redactAssignments(serverAssignment(), redactDocuments(redactFormats(s)))
	return redactAssignments(assignment(), redactPasswordArguments(s))
}

// RedactMessage redacts secrets in a line of a log. Unlike [Redact], it keeps what follows a colon, as in "cannot read
// the secret: permission denied".
func RedactMessage(s string) string {
	return redactAssignments(loggedValue(), redactPasswordArguments(redactFormats(s)))
}

func redactFormats(s string) string {
	s = privateKey().ReplaceAllString(s, "$1\n"+Redacted+"\n$2")
	s = vaultToken().ReplaceAllStringFunc(s, func(match string) string {
		if !isServerToken(match) {
			return match
		}
		prefix, _, _ := strings.Cut(match, ".")
		return prefix + "." + Redacted
	})
	if strings.Contains(s, "unseal") {
		s = unsealArgument().ReplaceAllString(s, "${1}"+redactedShare)
	}
	s = crypt().ReplaceAllString(s, fmt.Sprintf("$$${1}$$%s", Redacted))
	s = credential().ReplaceAllString(s, "$1:"+Redacted)
	return userinfo().ReplaceAllStringFunc(s, func(match string) string {
		m := userinfo().FindStringSubmatch(match)
		if IsReference(m[2]) {
			return match
		}
		return m[1] + ":" + Redacted + "@"
	})
}

func redactPasswordArguments(s string) string {
	return passwordArgument().ReplaceAllStringFunc(s, func(match string) string {
		if name, value, _ := strings.Cut(match, "="); !IsReference(strings.Trim(value, "'")) && value != redactedNumber {
			return name + "=" + Redacted
		}
		return match
	})
}

// redactDocuments redacts here-documents up to the line with their marker.
func redactDocuments(s string) string {
	var out strings.Builder
	for {
		m := secretDocument().FindStringSubmatchIndex(s)
		if m == nil {
			return out.String() + s
		}
		out.WriteString(s[:m[1]] + Redacted + "\n")
		marker := s[m[2]:m[3]]
		s = s[m[1]:]
		for s != "" {
			line, rest, _ := strings.Cut(s, "\n")
			if strings.TrimSpace(line) == marker {
				break
			}
			s = rest
		}
	}
}

// redactAssignments redacts the values of an expression that matches a name and a value.
func redactAssignments(expression *regexp.Regexp, s string) string {
	return expression.ReplaceAllStringFunc(s, func(match string) string {
		m := expression.FindStringSubmatch(match)
		value := strings.Trim(m[2], `"`)
		if IsReference(value) || strings.Contains(value, Redacted) || strings.HasPrefix(value, "<<") {
			return match // where a secret is kept is not secret, and checks need it; here-documents are redacted already
		}
		number := !strings.HasPrefix(m[2], `"`) && strings.Trim(value, "0123456789") == ""
		if number && !strings.ContainsAny(m[1], " \t:") {
			return m[1] + redactedNumber
		}
		if strings.HasPrefix(m[2], `"`) || number { // HCL and JSON have numbers without quotes, but no text
			return m[1] + `"` + Redacted + `"`
		}
		return m[1] + Redacted
	})
}
