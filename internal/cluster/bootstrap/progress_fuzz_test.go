package bootstrap

import "testing"

func FuzzProgress(f *testing.F) {
	f.Add([]byte(`{"node_id":"a","began":"2026-11-22T00:00:00Z","answered":true,"envelopes":[{"what":"share a"}]}`))
	f.Add([]byte(`{"more":1}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := parseProgress(b)
		if (p == nil) == (err == nil) {
			t.Errorf("%v, %v", p, err)
		}
	})
}

func FuzzHidden(f *testing.F) {
	f.Add([]byte(`"hvs.abc"`))
	f.Add([]byte(`"a\u0022"`))
	f.Fuzz(func(t *testing.T, b []byte) {
		var h secretBytes
		if err := h.UnmarshalJSON(b); err == nil && string(b) != `"`+string(h)+`"` {
			t.Errorf("%q became %q", b, h)
		}
	})
}
