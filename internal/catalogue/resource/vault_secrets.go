package resource

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/vault/backends"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// verifySecrets looks for plaintext secrets in settings and comments. It reports where they are, never their values.
func (v *VaultConfig) verifySecrets(o *observe, read *serverconfig.Config) {
	var found []string
	for _, f := range read.Files {
		where := ""
		if len(read.Files) > 1 {
			where = path.Base(f.Path) + ": "
		}
		for _, secret := range v.secretsIn(f) {
			found = append(found, where+secret)
		}
	}
	if len(found) > 0 || read.Settings != nil {
		const none = "no plaintext secrets"
		o.check(v.Path, none, joined(found, none), len(found) == 0)
	}
}

func (v *VaultConfig) secretsIn(f serverconfig.File) []string {
	content, settings := f.Content, f.Settings
	if settings == nil { // an encoding that the server cannot read does not hide a secret from people
		if plain, err := text.UTF8(content); err == nil {
			content = plain
			settings, _ = config.Parse(f.Path, plain)
		}
	}
	if settings != nil {
		if found := v.secretsInSettings(settings); len(found) > 0 {
			return found
		}
	}
	// Elsewhere, such as after the end of JSON, or in a file with a syntax error.
	found, _ := secrets.Summarize(bytes.NewReader(content))
	return found.Shapes
}

func (v *VaultConfig) secretsInSettings(settings *config.Settings) []string {
	var found []string
	for name, values := range settings.All() {
		for _, value := range values {
			if what := v.secret(name, value.Text); what != "" {
				found = append(found, name+" "+what)
			}
		}
	}
	for _, c := range settings.Comments {
		found = append(found, v.secretsInComment(c)...)
	}
	return found
}

// secret describes the secret in a setting, if there is one.
func (v *VaultConfig) secret(name, value string) string {
	if v.isSecretName(name[strings.LastIndexByte(name, '.')+1:]) && !secrets.IsReference(value) &&
		(value == secrets.Redacted || !backends.Harmless(name, value)) {
		return "is set"
	}
	joined := strings.NewReplacer(" = ", "=", " =", "=").Replace(value)
	for word := range strings.FieldsFuncSeq(joined, func(c rune) bool { return strings.ContainsRune(" \t\n,;&?", c) }) {
		key, inside, ok := strings.Cut(word, "=")
		if key = strings.ToLower(key); ok && v.isSecretName(key) && !secrets.IsReference(strings.Trim(inside, `"'`)) {
			return "contains " + key + "="
		}
	}
	if shape := shapeIn(value); shape != "" {
		return "contains " + shape
	}
	if hasPassword(value) {
		return "contains a password in a URL"
	}
	return ""
}

func (v *VaultConfig) isSecretName(name string) bool { return slices.Contains(v.Secrets, name) }

// shapeIn describes a text with the format of a known secret, also if a recording has redacted it.
func shapeIn(value string) string {
	if len(value) < len(secrets.Redacted) {
		return "" // each format is longer
	}
	if found, _ := secrets.Summarize(strings.NewReader(value)); len(found.Shapes) > 0 {
		return found.Shapes[0]
	}
	if secrets.HasServerToken(value) {
		return "a token of Vault or OpenBao"
	}
	if value != secrets.Redacted && strings.Contains(value, secrets.Redacted) {
		return "a secret"
	}
	return ""
}

// hasPassword reports whether a URL has a password, also one that a scan of all files would take for an example.
func hasPassword(value string) bool {
	_, rest, ok := strings.Cut(value, "://")
	if end := strings.IndexAny(rest, "/?#"); end >= 0 {
		rest = rest[:end]
	}
	at := strings.LastIndexByte(rest, '@')
	if !ok || at < 0 {
		return false
	}
	_, password, ok := strings.Cut(rest[:at], ":")
	return ok && !secrets.IsReference(password)
}

// secretsInComment finds secrets by their format, and settings that were commented out. Examples, which the servers' packages have in their
// configuration, are none.
func (v *VaultConfig) secretsInComment(c config.Comment) []string {
	if shape := shapeIn(c.Text); shape != "" {
		return []string{fmt.Sprintf("the comment in line %d contains %s", c.Line, shape)}
	}
	var found []string
	line := c.Line
	for content := range strings.Lines(c.Text) {
		for name, value := range secrets.Assignments(content) {
			if name = strings.ToLower(name); v.isSecretName(name) && (value == secrets.Redacted || secrets.IsLiteral(value)) {
				found = append(found, fmt.Sprintf("the comment in line %d contains a value of %s", line, name))
			}
		}
		line++
	}
	return found
}
