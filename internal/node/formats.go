package node

import (
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// line is a value that is passed on to a server as it is. Its messages do not quote it, because it may be a secret.
func line(key, text string) (string, error) {
	switch {
	case text == "":
		return invalid("set a value, or remove the key", "%s is empty", key)
	case len(text) > 1024 || strings.ContainsFunc(text, unprintable):
		return invalid("use one line of at most 1024 bytes", "%s is too long or has control characters", key)
	case strings.Contains(text, "://"): // some servers would read env:// and file:// in place of the value
		return invalid("write the value itself", "%s must not be a URL", key)
	}
	return text, nil
}

func unprintable(c rune) bool { return c < ' ' || c == 0x7f }

const nameHint = "use letters, digits, dots, dashes and underscores"

// apiName is one part of a path in the server's API, such as a role.
func apiName(key, text string) (string, error) {
	if !names.IsName(text) {
		return invalid(nameHint, "%s: invalid name %q", key, text)
	}
	return text, nil
}

// apiPath is a mount or a namespace. The server prints them with a slash at the end, which is dropped.
func apiPath(key, text string) (string, error) {
	path := strings.Trim(text, "/")
	if !names.IsPath(path) {
		return invalid(nameHint+", separated by slashes", "%s: invalid name %q", key, text)
	}
	return path, nil
}

// referenceTo is a reference that may name these credentials.
func referenceTo(credentials []string) hclfile.Format { return referenceFormat(credentials, "") }

// secretIn is a reference to a secret that may name these credentials.
func secretIn(credentials []string) hclfile.Format {
	return referenceFormat(credentials, "; if the value was the secret itself, rotate it: node.hcl is not secret")
}

func referenceFormat(credentials []string, advice string) hclfile.Format {
	return func(key, text string) (string, error) {
		r, problem, hint := reference.Parse(text, credentials)
		if problem != "" {
			return invalid(hint+advice, "%s %s", key, problem)
		}
		return string(r), nil
	}
}

// ageKey does not quote the text, which may be the private key.
func ageKey(key, text string) (string, error) {
	if _, err := ParseRecipient(text); err != nil {
		hint := `use the public key that age-keygen prints: "age1…"`
		if strings.Contains(strings.ToUpper(text), "AGE-SECRET-KEY-") {
			hint = "this is the private key: generate a new key pair, and use its public key"
		}
		return invalid(hint, "%s: invalid age public key", key)
	}
	return text, nil
}

// ParseRecipient parses an age public key: X25519, or the post-quantum hybrid.
func ParseRecipient(text string) (age.Recipient, error) {
	if strings.HasPrefix(text, "age1pq1") {
		return age.ParseHybridRecipient(text)
	}
	return agekey.ParseX25519(text)
}

// checkUnique reports the repeated entries of a list.
func checkUnique(at *hclfile.Block, key string, list []string) {
	for i, entry := range list {
		if slices.Contains(list[:i], entry) {
			at.Fail(at.Element(key, i), "remove one of them", "%s: entry %d is a duplicate", key, i+1)
		}
	}
}

// checkTogether reports a key that is set without the other one.
func checkTogether(at *hclfile.Block, key, other string) {
	if at.Has(other) {
		key, other = other, key
	}
	if at.Has(key) && !at.Has(other) {
		at.Fail(at.Key(key), "set both or neither", "%s without %s", key, other)
	}
}

// take removes an option and returns its value.
func take(options map[string]string, key string) string {
	value := options[key]
	delete(options, key)
	return value
}
