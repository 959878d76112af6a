package capture

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

func FuzzReplay(f *testing.F) {
	f.Add([]byte(`{"schema":"strongroom.capture/v1","host":{},"answers":[{"method":"Swaps","value":[]}]}`))
	f.Add([]byte(`{"schema":"strongroom.capture/v1","host":{},"answers":[{"method":"ReadFile","argument":"/x","error":{"kind":"not-exist","text":"x"}}]}`))
	f.Fuzz(func(_ *testing.T, b []byte) {
		r, err := Replay(bytes.NewReader(b))
		if err != nil {
			return
		}
		_, _ = r.Swaps()
		_, _ = r.ReadFile("/x")
		_, _ = r.Process(1)
	})
}

// FuzzRedact: what was redacted once has nothing left to redact, and JSON stays JSON.
func FuzzRedact(f *testing.F) {
	for _, s := range []string{
		"-----BEGIN RSA PRIVATE KEY-----\nx", `{"password": "abc"}`, "hvs.aaaaaaaaaaaaaaaaaaaaaaaa", "a:$6$salt$hash:1", "https://u:p@h/", "token=abcdefghij", "token = <<E\nx\nE\n",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		got, err := redactValue(map[string]string{"x": s})
		if err != nil || !json.Valid(got) {
			t.Fatalf("%q: %s, %v", s, got, err)
		}
		once := secrets.Redact(s)
		if twice := secrets.Redact(once); twice != once {
			t.Fatalf("%q becomes %q becomes %q", s, once, twice)
		}
	})
}
