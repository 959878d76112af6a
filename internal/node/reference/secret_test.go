package reference_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// No way of printing or encoding reveals the value, in whatever struct it is.
func TestSecretStaysSecret(t *testing.T) {
	const value = "hvs.topsecret"
	s := reference.NewSecret([]byte(value))
	hidden := struct {
		name string
		key  reference.Secret
	}{"n", s}
	exported := struct{ Key reference.Secret }{s}

	var log bytes.Buffer
	slog.New(slog.NewJSONHandler(&log, nil)).Info("m", "secret", s, "exported", exported, "credentials", node.Credentials{Material: reference.Material{Key: s}})
	slog.New(hints.NewTextHandler(&log, nil)).Info("m", "secret", s, "hidden", hidden, "exported", exported)
	encoded, err := json.Marshal(map[string]any{"secret": s, "exported": exported})
	if err != nil {
		t.Fatal(err)
	}
	out := log.String() + string(encoded)
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d"} {
		out += fmt.Sprintf(verb+verb+verb+verb, s, &s, hidden, exported)
	}
	hex := fmt.Sprintf("%x", value)
	dec := strings.Trim(fmt.Sprintf("%d", []byte(value)), "[]")
	for _, form := range []string{value, hex, strings.ToUpper(hex), dec} {
		if strings.Contains(out, form) {
			t.Errorf("%q is visible in %s", form, out)
		}
	}
	if !strings.Contains(log.String(), "[redacted]") {
		t.Error("missing placeholder")
	}
	if got := string(s.Reveal()); got != value {
		t.Errorf("Reveal returns %q", got)
	}
}
