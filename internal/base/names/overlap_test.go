package names

import "testing"

func TestInDomainsFindsEveryPatternThatANodeCouldMatch(t *testing.T) {
	for pattern, want := range map[string]bool{
		"vault.example.net": true, "A.b.Vault.example.net": true, "*.example.net": true, "*": true,
		"admin-*.example.net": true, "alice.people.*": true, "*.admins.vault.example.net": true, "*t.example.net": true,
		"myvault.example.net": false, "example.net": false, "*.admins.example.net": false,
		"*-admin.example.net": false, "vault.example.net.example.org": false,
	} {
		if got := InDomains(pattern, []string{"vault.example.net"}); got != want {
			t.Errorf("%s: got %v", pattern, got)
		}
	}
}

func TestPatternAsADomainIncludesOnlyWhatItMatches(t *testing.T) {
	for name, want := range map[string]bool{"vault-1.example.net": true, "*.example.net": true, "alice.example.net": false} {
		if got := InDomains(name, []string{"vault-*.example.net"}); got != want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
