package secrets

import (
	"slices"
	"strings"
)

// redactedShare stands where an unseal key was, so that a recording still shows that there was one.
const redactedShare = "[redacted-share]"

// shareForm is an unseal key of 32 or 33 bytes, in hexadecimal or in base64.
const shareForm = `[0-9a-f]{64}(?:[0-9a-f]{2})?|[A-Za-z0-9+/]{43}[A-Za-z0-9+/=]`

var (
	unsealing = pattern(`(?m)^[^#\n]*(\boperator["']?\s+unseal\b|\b(vault|bao)\s+unseal\b|/sys/unseal\b)`)
	// longWord is a word that may be an unseal key. An equals sign belongs to it only at its end.
	longWord   = pattern(`[A-Za-z0-9+/._-]{43,}=?`)
	wholeShare = pattern(`^(?:` + shareForm + `)$`)
	// unsealArgument is a key right after the command, also in a list of words as systemd reports it.
	unsealArgument = pattern(`(\bunseal["',\s]+)(?:` + shareForm + `)`)
)

// Unseals reports whether a script or a unit has a command that unseals a server.
func Unseals(script string) bool {
	return strings.Contains(script, "unseal") && unsealing().MatchString(script)
}

// RedactScript redacts what has the form of an unseal key in a script that unseals a server. The variable that holds
// the key can have any name.
func RedactScript(script string) string {
	if !Unseals(script) {
		return script
	}
	return longWord().ReplaceAllStringFunc(script, func(word string) string {
		isPath := word == strings.ToLower(word) && strings.Contains(word, "/")
		if wholeShare().MatchString(word) && !isPath {
			return redactedShare
		}
		return word
	})
}

// InScript returns the numbers of the lines of a script or a unit that contain an unseal key or a token.
func InScript(script string) []int {
	var lines []int
	for number, entry := range Entries(RedactScript(script)) {
		if strings.Contains(entry, redactedShare) || slices.ContainsFunc(Commands(entry), isKeyOrToken) {
			lines = append(lines, number)
		}
	}
	return lines
}

// isKeyOrToken leaves out the commands that are known only by a word in some place, which in a script is often prose.
func isKeyOrToken(c *Command) bool { return !c.Data && !strings.HasSuffix(c.Expression, argument) }
