package secrets

import (
	"bytes"
	"iter"
	"path"
	"slices"
	"strings"
)

// IsReference reports whether the value of a setting for a secret only refers to the secret or stands for it:
// env://NAME, file:///PATH, a path, ${NAME}, $NAME, {{ name }}, <token>, "...".
func IsReference(value string) bool {
	enclosed := func(begin, end string) bool {
		return len(value) > len(begin) && strings.HasPrefix(value, begin) && strings.HasSuffix(value, end)
	}
	return strings.Trim(value, ".*") == "" || strings.HasPrefix(value, "env://") || strings.HasPrefix(value, "file://") ||
		enclosed("${", "}") || enclosed("{{", "}}") || enclosed("<", ">") || isVariable(value) || path.IsAbs(value) && !isKey(value)
}

// isVariable recognises $NAME.
func isVariable(value string) bool {
	name, ok := strings.CutPrefix(value, "$")
	return ok && name != "" && !strings.ContainsFunc(name, func(c rune) bool { return c != '_' && (c < 'A' || c > 'Z') && (c < '0' || c > '9') })
}

// isKey recognises keys in base64 that start with a slash like a path: those of AWS have 40 characters, others usually
// end with "=".
func isKey(value string) bool {
	return (len(value) == 40 || strings.HasSuffix(value, "=")) && run([]byte(value), 0, len(value), isBase64) == len(value) &&
		strings.ContainsAny(value, "0123456789") && strings.ToLower(value) != value
}

// IsLiteral reports whether a value is neither a reference nor a placeholder, a keyword or an example.
func IsLiteral(value string) bool {
	return isValue([]byte(value)) || isKey(value) && !isExample([]byte(value))
}

// isValue is IsLiteral for a part of a file.
func isValue(v []byte) bool {
	if len(v) < 4 || strings.IndexByte("$/<{%*([|>&!", v[0]) >= 0 || bytes.HasPrefix(v, []byte("env:")) || bytes.HasPrefix(v, []byte("file:")) {
		return false
	}
	switch strings.ToLower(string(v)) {
	case "true", "false", "null", "none", "required", "optional", "sufficient", "requisite", "include", "files", "compat", "prompt", "pass",
		"password", "passwd", "secret", "token", "xxxx", "xxxxx", "xxxxxx", "changeme", "example", "redacted", "default",
		"disabled", "enabled", "unset", "unknown":
		return false
	}
	return strings.Trim(string(v), "*.xX-_") != "" && !isExample(v)
}

// isExample recognises what documentation has in place of a secret: your-token, REPLACE_ME, AAAA-BBBB-CCCC-DDDD, and
// keys of AWS with EXAMPLE in them.
func isExample(v []byte) bool {
	if bytes.Contains(v, []byte("EXAMPLE")) {
		return true
	}
	words := strings.FieldsFunc(strings.ToLower(string(v)), func(c rune) bool { return c == '-' || c == '_' || c == ' ' })
	if len(words) < 2 {
		return false
	}
	if words[0] == "your" || (words[0] == "replace" || words[0] == "change") && words[1] == "me" {
		return true
	}
	return !slices.ContainsFunc(words, func(w string) bool { return len(w) < 4 || strings.Trim(w, w[:1]) != "" })
}

// assignmentInText matches settings as programs write them, in quotes or without blanks around "=", since sentences
// contain the same names.
var assignmentInText = pattern(`([A-Za-z0-9_-]+)"?(?:\s*[=:]\s*"([^"]*)"|=([^\s"';,]+))`)

// Assignments iterates over the names and values of settings in a text: name = "value", "name": "value", NAME=value.
func Assignments(text string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		if !strings.ContainsAny(text, "=:") {
			return
		}
		for _, m := range assignmentInText().FindAllStringSubmatch(text, -1) {
			if !yield(m[1], m[2]+m[3]) {
				return
			}
		}
	}
}
