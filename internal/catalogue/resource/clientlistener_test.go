package resource_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

func TestOnlyOneFurtherListenerMayHaveTheCertificateForClients(t *testing.T) {
	const path = "/run/vault/vault.hcl"
	own := [2]string{"tls/tls.crt", "tls/tls.key"}
	clients := [2]string{"settings/client-listener.pem", "settings/client-listener.secret"}
	files := &resource.VaultConfig{Path: path, Name: "tls", Require: map[string]string{
		"listener.tcp.tls_cert_file": "/run/vault/tls/tls.crt", "listener.tcp.tls_key_file": "/run/vault/tls/tls.key"}}
	certificate := &resource.TLSListener{Config: path, Authorities: "/run/vault/tls/ca.crt", Name: "all",
		Trusted: true, Names: []string{"api_addr"}, Valid: true, DaysLeft: 30, MinKeyBits: map[string]int{"ECDSA": 256}}

	for name, c := range map[string]struct {
		listeners [][2]string
		keyBits   int
		failing   string
	}{
		"a further listener": {[][2]string{own, clients}, 256, ""},
		"a weak key":         {[][2]string{own, clients}, 224, "tls_listener"},
		"the API's listener": {[][2]string{clients, own}, 256, "vault_config tls_listener"},
		"two of them":        {[][2]string{own, clients, clients}, 256, "vault_config tls_listener"},
		"another key":        {[][2]string{own, {clients[0], "other.key"}}, 256, "vault_config tls_listener"},
	} {
		h := hosttest.New()
		content := "api_addr = \"https://vault-1.example.net:8200\"\n"
		for i, pair := range c.listeners {
			address := fmt.Sprintf("127.0.0.1:%d", 8200+100*i)
			content += fmt.Sprintf("listener \"tcp\" {\naddress = %q\ntls_cert_file = \"/run/vault/%s\"\ntls_key_file = \"/run/vault/%s\"\n}\n",
				address, pair[0], pair[1])
			seen := checktest.TLSListener()
			if pair != own {
				seen.Untrusted = "another CA"
				seen.Certificate.DNSNames = []string{"vault.example.net"}
				seen.Certificate.NotAfter = seen.Certificate.NotBefore
				seen.Certificate.KeyBits = c.keyBits
			}
			h.SetTLSListener(address, seen)
		}
		h.File(path, content)
		var failing []string
		for _, r := range []control.Resource{files, certificate} {
			if slices.ContainsFunc(r.Verify(t.Context(), h, control.StageRun), func(o control.Observation) bool { return o.Outcome != control.Pass }) {
				failing = append(failing, r.Key().Kind)
			}
		}
		if got := strings.Join(failing, " "); got != c.failing {
			t.Errorf("%s: these fail: %q, want %q", name, got, c.failing)
		}
	}
}
