package backends

import (
	"slices"
	"strings"
)

// settingOf finds a setting by its name in the whole configuration: "storage.azure.accountkey".
func settingOf(name string) setting {
	kind, rest, _ := strings.Cut(name, ".")
	row := rowOf(kind, "")
	if row == nil {
		var label string
		label, rest, _ = strings.Cut(rest, ".")
		row = rowOf(kind, label)
	}
	if row != nil && rest != "" {
		if i := slices.IndexFunc(row.settings, func(s setting) bool { return s.name == rest }); i >= 0 {
			return row.settings[i]
		}
	}
	return setting{}
}

// IsSecret reports whether the value of a setting is a secret, and returns the variable that can provide it, if any.
func IsSecret(name string) (is bool, variable string) {
	s := settingOf(name)
	if s.is != secret && s.is != secretOrRef {
		return false, ""
	}
	variable, _, _ = strings.Cut(s.override+s.fallback, " ")
	return true, variable
}

// Harmless reports whether a value is no secret although the name of its setting suggests one: the path of a file with
// credentials, or the address by which ZooKeeper identifies a client.
func Harmless(name, value string) bool {
	s := settingOf(name)
	return s.is == keyFile && isPath(value) || s.name == "auth_info" && strings.HasPrefix(value, "ip:")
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
