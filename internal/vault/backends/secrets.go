package backends

import (
	"slices"
	"strings"
)

// Use is what a server does with the value of a setting, as far as secrets are concerned.
type Use int

// The uses of a value.
const (
	Unlisted Use = iota // the table says nothing about the setting
	Secret              // the value is a secret, which the server takes as it is written
	Referred            // the value is a secret, unless it is env://NAME or file://PATH
	Path                // the value names a file
)

// UseOf returns the use of a setting by its name in the whole configuration: "storage.azure.accountkey".
func UseOf(name string) Use {
	kind, rest, _ := strings.Cut(name, ".")
	row := rowOf(kind, "")
	if row == nil {
		var label string
		label, rest, _ = strings.Cut(rest, ".")
		row = rowOf(kind, label)
	}
	if row == nil || rest == "" {
		return Unlisted
	}
	for _, s := range row.settings {
		if s.name == rest {
			return map[role]Use{secret: Secret, secretOrRef: Referred, keyFile: Path, trustedFile: Path}[s.is]
		}
	}
	return Unlisted
}

// VariableFor returns the variable that can provide the secret of a setting, or "".
func VariableFor(name string) string {
	parts := strings.SplitN(name, ".", 3)
	if len(parts) < 3 {
		return ""
	}
	row := rowOf(parts[0], parts[1])
	if row == nil {
		return ""
	}
	for _, s := range row.settings {
		if s.name == parts[2] && (s.is == secret || s.is == secretOrRef || s.is == database) {
			variable, _, _ := strings.Cut(s.override, " ")
			return variable
		}
	}
	return ""
}

// SecretNames lists the names that stand for a secret wherever they occur: as the last element of a setting's name, or
// as NAME=VALUE inside a value or a comment. The name "key" is not among them, since it has many other meanings.
func SecretNames() []string {
	var out []string
	for _, b := range table {
		for _, s := range b.settings {
			if (s.is == secret || s.is == secretOrRef) && s.name != "key" {
				out = append(out, s.name[strings.LastIndexByte(s.name, '.')+1:])
			}
		}
	}
	for name, is := range arguments {
		if is == secret {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}
