package servertest

import (
	"fmt"
	"net/http"
	"testing"
)

// TransitKey creates a key in the engine at transit/, which it mounts if necessary.
func (c *Client) TransitKey(t testing.TB, name string) {
	t.Helper()
	var mounts struct{ Data map[string]any }
	c.Call(t, http.MethodGet, "sys/mounts", nil, &mounts)
	if mounts.Data["transit/"] == nil {
		c.Write(t, "sys/mounts/transit", map[string]string{"type": "transit"}, nil)
	}
	c.Write(t, "transit/keys/"+name, nil, nil)
}

// TransitSeal creates a key, and returns the stanza with which other servers use that key as their seal.
func (c *Client) TransitSeal(t testing.TB, key string) string {
	t.Helper()
	c.TransitKey(t, key)
	trust := ""
	if c.CA != nil {
		trust = fmt.Sprintf("  tls_ca_cert = %q\n", writeFile(t, "ca.pem", c.CA))
	}
	return fmt.Sprintf(`seal "transit" {
  address = %q
  token = %q
  key_name = %q
  mount_path = "transit/"
  disable_renewal = "true"
%s}
`, c.URL, c.Token, key, trust)
}
