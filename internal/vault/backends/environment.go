package backends

import (
	"slices"
	"strings"
	"sync"
)

// Environment is what is known of a server's environment variables.
type Environment struct {
	Names   []string          // of all variables
	Values  map[string]string // of those that [Reveal] accepts; a recording may lack them
	OpenBao bool              // reads BAO_NAME before VAULT_NAME
}

// value is the value of a setting, and where the server takes it from.
type value struct {
	text   string
	from   string // the name of the setting or of the variable; "" if neither is set
	hidden bool   // a variable is set whose value is not known
}

// first returns the first of some variables that is set and not empty.
func (e Environment) first(variables string) value {
	for variable := range strings.FieldsSeq(variables) {
		names := []string{variable}
		if e.OpenBao {
			names = []string{forOpenBao(variable), variable}
		}
		for _, name := range names {
			text, known := e.Values[name]
			if text != "" || !known && slices.Contains(e.Names, name) {
				return value{text: text, from: name, hidden: !known}
			}
		}
	}
	return value{}
}

func forOpenBao(variable string) string {
	if rest, ok := strings.CutPrefix(variable, "VAULT_"); ok {
		return "BAO_" + rest
	}
	return variable
}

// variableRoles maps each variable of the table to its role.
var variableRoles = sync.OnceValue(func() map[string]role {
	out := map[string]role{}
	for _, b := range append([]backend{topLevel}, table...) {
		for _, s := range b.settings {
			for variable := range strings.FieldsSeq(s.override + " " + s.fallback) {
				out[variable], out[forOpenBao(variable)] = s.is, s.is
			}
		}
	}
	return out
})

// Reveal returns what checks may know of the value of a variable. It reports false for secrets and for variables that
// the table does not contain.
func Reveal(variable, text string) (string, bool) {
	switch is, known := variableRoles()[variable]; {
	case !known, is == secret, is == secretOrRef:
		return "", false
	case is == database:
		return withoutCredentials(text), true
	case is == keyFile && !isPath(text):
		return "", false // the credentials themselves, which GOOGLE_CREDENTIALS often contains
	}
	return text, true
}

// IsSecretVariable reports whether the value of a variable is a secret of a seal or a storage.
func IsSecretVariable(variable string) bool {
	is, known := variableRoles()[variable]
	return known && (is == secret || is == secretOrRef)
}

// isPath tells a path from JSON or PEM that was pasted in its place.
func isPath(text string) bool { return len(text) < 512 && !strings.ContainsAny(text, "{\n") }
