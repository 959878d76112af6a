package reference

import (
	"fmt"
	"io"
	"log/slog"
)

const redacted = "[redacted]"

// Secret is a value that prints, logs and encodes as a placeholder. Only Reveal returns it, so a search for that name finds every place where it
// can leak.
type Secret struct {
	// A closure, because fmt calls no methods of unexported fields: it would print the bytes of a slice, and with some verbs those behind a
	// pointer. Of a function it prints the address.
	reveal func() []byte
}

// NewSecret wraps a value. The caller must not change it afterwards.
func NewSecret(value []byte) Secret { return Secret{func() []byte { return value }} }

// Reveal returns the value.
func (s Secret) Reveal() []byte {
	if s.reveal == nil {
		return nil
	}
	return s.reveal()
}

// Format covers every verb of fmt, %x and %#v included.
func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// String returns the placeholder.
func (Secret) String() string { return redacted }

// LogValue returns the placeholder for log/slog.
func (Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText returns the placeholder for encoders of text: JSON, YAML, XML, flags.
func (Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// MarshalJSON returns the placeholder for encoding/json.
func (Secret) MarshalJSON() ([]byte, error) { return []byte(`"` + redacted + `"`), nil }
