package secrets_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// The control names a secret by its shape, and the scan of an image by a rule of Gitleaks. Either name allows both.
func TestOneAllowanceServesSummaryAndFindings(t *testing.T) {
	for _, c := range []struct{ text, ofGitleaks string }{
		{"CI_TOKEN=" + fake("gh"+"p_", "aB3dE5gH7jK9mNpQ", 36), "github-pat"},
		{"VAULT_TOKEN=" + fake("hv"+"s.", "aB3dE5gH7jK9mNpQ", 95), "vault-service-token"},
		{"API_KEY=aB3dE5gH7jK9mNpQ", "generic-api-key"},
	} {
		summary, err := secrets.Summarize(strings.NewReader(c.text))
		if err != nil || len(summary.Shapes)+len(summary.Names) != 1 {
			t.Fatalf("%s: want one secret, got %v, %v", c.ofGitleaks, summary, err)
		}
		own := secrets.NamedKind
		if len(summary.Shapes) > 0 {
			own = secrets.KindOf(summary.Shapes[0])
		}
		for _, kind := range []string{own, c.ofGitleaks} {
			a := secrets.Allowance{Path: "/etc/environment", Kind: kind, Reason: "a test"}
			left, err := secrets.Without([]secrets.Finding{{Path: a.Path, Kind: c.ofGitleaks}}, []secrets.Allowance{a})
			if !a.Covers(a.Path, own) || len(left) > 0 || err != nil {
				t.Errorf("%s does not allow %s and %s: %v, %v", kind, own, c.ofGitleaks, left, err)
			}
			if a.Covers("/etc/other", own) || a.Covers(a.Path, "private-key") || a.Covers(a.Path, "vault-token-file") {
				t.Errorf("%s allows too much", kind)
			}
		}
	}
}
