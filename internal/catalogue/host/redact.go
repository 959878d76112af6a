package host

import "github.com/strongroom/strongroom/internal/catalogue/secrets"

// redactText redacts secrets in any text by their format.
func redactText(s string) string { return secrets.Redact(s) }
