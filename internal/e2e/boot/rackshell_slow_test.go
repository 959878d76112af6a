//go:build boot && slow

package boot

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/emptyrack"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func TestRackShellReachesTheBMCsAndLeavesNothing(t *testing.T) {
	imageDir := rackImage(t)
	if !nstest.Inside(t, rackImageVariable+"="+imageDir) {
		return
	}
	program, err := serverBinary(vaultProduct(t), image.AMD64)
	if err != nil {
		t.Fatal(err)
	}
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	t.Setenv("VAULT_TOKEN", "for a real cluster")
	var out strings.Builder
	shell := imagelab.RackShell{Hardware: emptyrack.Options{Machines: 2}, Stdout: &out, Stderr: t.Output(),
		Site: imagelab.RackSiteOptions{Image: imageDir, SeedKey: imageDir + ".key", VaultBinary: program},
		Command: []string{"/bin/sh", "-ec", `test -z "$VAULT_TOKEN"; test -s "$VAULT_CACERT"; test -s rack.hcl
			curl -fsSk -u "admin:$(cat node-2/bmc-password)" https://10.0.2.12/redfish/v1/Systems/1`}}
	if err := shell.Run(t.Context()); err != nil || !strings.Contains(out.String(), `"PowerState":"Off"`) {
		t.Errorf("%v: %s", err, &out)
	}
	if left, _ := os.ReadDir(temporary); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}
