package names_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/base/names"
)

func TestNodeIsNamedByItsHostnameOrElseByItsInstance(t *testing.T) {
	const uuid = "8e8c002d-51f4-4c0e-9d55-0a1b2c3d4e5f"
	for _, c := range []struct{ hostname, id, want string }{
		{"prod-2", uuid, "prod-2"},
		{"vault-1.example.net", uuid, "vault-1.example.net"},
		{"localhost", uuid, uuid},
		{"localhost.localdomain", uuid, uuid},
		{"(none)", uuid, uuid},
		{"", "i-0123456789abcdef0-1a2b3c4d", "i-0123456789abcdef0"},
	} {
		if got := names.Node(c.hostname, c.id); got != c.want {
			t.Errorf("%q, %q: got %q, want %q", c.hostname, c.id, got, c.want)
		}
	}
}
