package host

import (
	"slices"
	"strings"
	"unicode"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

// settingVariables are the variables whose values [Process] reveals, because they are settings and not secrets. The
// variables that replace a setting of the configuration are in the table of package backends.
var settingVariables = strings.Fields(`
	GOTRACEBACK VAULT_DISABLE_USER_LOCKOUT BAO_DISABLE_USER_LOCKOUT VAULT_CONFIG_PATH BAO_CONFIG_PATH HOME PATH`)

// VariableValue returns what checks may know of the value of a variable. It reports false for all but settings.
func VariableValue(name, value string) (string, bool) {
	ok := slices.Contains(settingVariables, name)
	if !ok {
		value, ok = backends.Reveal(name, value)
	}
	if !ok {
		return "", false
	}
	return secrets.Redact(strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return '?' // the value may end up on a terminal
		}
		return c
	}, value)), true
}

// variableValues returns the settings among the items "NAME=value" of an environment, or nil if there are none.
func variableValues(items [][]byte) map[string]string {
	var out map[string]string
	for _, item := range slices.Backward(items) { // A Go program sees the first of several assignments.
		name, value, assigned := strings.Cut(string(item), "=")
		if value, ok := VariableValue(name, value); ok && assigned {
			if out == nil {
				out = map[string]string{}
			}
			out[name] = value
		}
	}
	return out
}
