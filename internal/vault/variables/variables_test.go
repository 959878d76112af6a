package variables

import (
	"strings"
	"testing"
)

func TestServerInheritsOnlyWhatItsSealNeeds(t *testing.T) {
	shell := strings.Fields(`PATH= VAULT_LICENSE_PATH= https_proxy= VAULT_RAFT_PATH= BAO_RAFT_PATH= VAULT_SEAL_TYPE= VAULT_ADDR=
		VAULT_AGENT_ADDR= VAULT_PROXY_ADDR= VAULT_SKIP_VERIFY= VAULT_TOKEN= BAO_NAMESPACE= VAULT_CACERT= VAULT_WRAP_TTL=
		VAULT_AWSKMS_SEAL_KEY_ID= BAO_HSM_PIN= BAO_KEY=`)
	for configuration, want := range map[string]string{
		``:                 "",
		`nonsense {`:       "",
		`seal "shamir" {}`: "",
		`seal "awskms" {}`: "https_proxy= VAULT_AWSKMS_SEAL_KEY_ID=",
		`seal "pkcs11" {}`: "https_proxy= BAO_HSM_PIN=",

		`seal "static" { current_key = "env://BAO_KEY" }`:                  "https_proxy= BAO_KEY=",
		`seal "transit" { address = "a", token = "t", tls_ca_cert = "c" }`: "https_proxy=",
		`seal "transit" { address = "a" }`:                                 "https_proxy= VAULT_TOKEN= BAO_NAMESPACE= VAULT_CACERT=",
		`seal "transit" { token = "t", tls_ca_path = "c" }`: "https_proxy= VAULT_ADDR= VAULT_AGENT_ADDR= " +
			"VAULT_PROXY_ADDR= VAULT_SKIP_VERIFY=",
	} {
		want = strings.TrimSpace("PATH= VAULT_LICENSE_PATH= " + want)
		if got := strings.Join(ForServer(shell, configuration), " "); got != want {
			t.Errorf("%s: got %q, want %q", configuration, got, want)
		}
	}
}

func TestEmptyResultDoesNotMeanTheWholeEnvironment(t *testing.T) {
	shell := []string{"VAULT_TOKEN=a", "bao_token=b"}
	for _, got := range [][]string{WithoutVault(shell), ForServer(shell, "")} {
		if got == nil || len(got) > 0 {
			t.Errorf("got %#v", got)
		}
	}
}
