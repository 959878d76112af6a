//go:build bake

package builder_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/plugin/plugintest"
)

// hostcheck and the leak gate both find these secrets, and each has another name for them.
func TestAllowedLeaksNeedNoWaiver(t *testing.T) {
	w := plugintest.New(t)
	dir := w.Template(t, w.Vault()+`
  allow_leak {
    path   = "/etc/ci.conf"
    kind   = "github-pat"
    reason = "a test"
  }
  allow_leak {
    path   = "/etc/environment"
    kind   = "named-secret"
    reason = "a test"
  }`, `provisioner "shell" {
    inline = [
      "echo 'gh''p_Zq7Lm2Xv9Tb4Kc8Wd1Rf6Hn3Js5Py0Ga7Ue2' >/etc/ci.conf",
      "echo API_KEY=Zq7Lm2Xv9Tb4Kc8W >>/etc/environment",
    ]
  }`)
	out, code := plugintest.Run(t, w.Command(t, dir, "build", "."))
	if code != 0 || !strings.Contains(out, "Scanning for leaked secrets") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}
