package configure_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// beginAWS starts a fake of AWS KMS.
func beginAWS(t *testing.T, _ string) sealed {
	ca := certtest.NewCA(t, certtest.Today())
	kms := nodetest.NewKMS(t, ca, "127.0.0.1")
	caFile := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(caFile, ca.PEM, 0o600); err != nil {
		t.Fatal(err)
	}
	return sealed{
		kind: "awskms", block: kms.Seal(kms.URL), credentials: kms.Credentials,
		// On a node these are the image's; where the tests run, either may be set.
		environment: []string{"SSL_CERT_FILE=" + caFile, "AWS_CA_BUNDLE=" + caFile},
	}
}
