package capture

import (
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Captures end up in bug reports and test fixtures. What looks like a secret is redacted before it is recorded, so that
// the recorder never holds it. What checks need is preserved: whether an account is locked, but not its hash.

// secretPaths contain only secrets: their content is never recorded.
var secretPaths = []string{
	"/run/credentials/*", "/run/credentials/*/*", "/proc/*/environ", "/etc/ssl/private/*", "/run/vault/tls/*.key",
	"/sys/firmware/dmi/entries/11-*/*", "/sys/firmware/dmi/tables/*", "/sys/firmware/qemu_fw_cfg/by_name/*/*/*/raw",
	"/run/strongroom-credentials/*/*",
	"/run/credstore/*", "/run/strongroom-secrets/*", "/var/lib/hostcheck/secrets/*", "/run/hostcheck/seed.json",
}

func redactFile(p string, b []byte) []byte {
	for _, pattern := range secretPaths {
		if ok, _ := path.Match(pattern, path.Clean(p)); ok {
			return []byte(secrets.Redacted)
		}
	}
	text := string(b)
	if p == check.ConfigureErrorPath { // The escapes of its JSON would hide a secret from the patterns.
		text = check.DecodeConfigureFailure(b).Text
	}
	if secrets.IsHistory(p) {
		text = secrets.RedactHistory(text)
	}
	if !strings.HasPrefix(text, "{") { // JSON may mention the command, and has digests that look like keys.
		text = secrets.RedactScript(text)
	}
	switch strings.TrimSuffix(path.Base(p), "-") {
	case "shadow", "gshadow", "passwd", "group":
		text = secrets.RedactAccounts(text)
	}
	return []byte(secrets.Redact(text))
}
