package builder

import (
	"errors"
	"strings"
	"testing"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestPrepareNodeConfigCA(t *testing.T) {
	plain, err := prepare(t, minimal())
	if err != nil {
		t.Fatal(err)
	}
	ca := certtest.NewCA(t, certtest.Today())
	baked, err := prepare(t, with(map[string]any{"node_config_ca": writeFile(t, "ca.pem", "# Acme\n"+string(ca.PEM))}))
	if err != nil {
		t.Fatal(err)
	}
	again, err := prepare(t, with(map[string]any{"node_config_ca": writeFile(t, "ca.pem", string(ca.PEM)+"\n")}))
	if err != nil {
		t.Fatal(err)
	}
	if a, b := plain.plan.baselineDigest, baked.plan.baselineDigest; a == b {
		t.Error("the baseline does not tell")
	}
	if a, b := baked.plan.baselineDigest, again.plan.baselineDigest; a != b {
		t.Error("what stands between the certificates changes the baseline")
	}
	if owner := baked.plan.spec.Overlay.Owner("/usr/lib/strongroom/node-ca.pem"); owner != "node-config-authority-baked" {
		t.Errorf("the file belongs to %q", owner)
	}
	leaf, key := ca.Issue(certtest.Today(), "config.example")
	for name, c := range map[string]struct{ file, says string }{
		"no such file": {"/nowhere/ca.pem", "no such file"},
		"empty":        {writeFile(t, "ca.pem", ""), "is empty"},
		"no PEM":       {writeFile(t, "ca.pem", "ca"), "no PEM certificate"},
		"half a block": {writeFile(t, "ca.pem", string(ca.PEM)+string(ca.PEM[:200])), `the PEM block "CERTIFICATE" has no end`},
		"a key":        {writeFile(t, "ca.pem", string(key)), `PEM block "PRIVATE KEY"`},
		"a leaf":       {writeFile(t, "ca.pem", string(leaf)), "certificate 1 (CN=test node) is not a CA certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := prepare(t, with(map[string]any{"node_config_ca": c.file}))
			var all *packersdk.MultiError
			if !errors.As(err, &all) || len(all.Errors) != 1 {
				t.Fatalf("got %v, want one mistake", err)
			}
			if got := hints.Render(all.Errors[0]); !strings.Contains(got, "node_config_ca: ") || !strings.Contains(got, c.says) {
				t.Errorf("got %q, want node_config_ca and %q", got, c.says)
			}
		})
	}
	_, err = prepare(t, with(map[string]any{"node_config_ca": writeFile(t, "ca.pem", string(ca.PEM)), "parameters": map[string]string{"node_config_ca": string(ca.PEM)}}))
	if err == nil || !strings.Contains(err.Error(), "given as a parameter too") {
		t.Errorf("given twice: %v", err)
	}
}
