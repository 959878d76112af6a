//go:build bake && boot && slow

package provisioner_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/stockdebian"
)

// leftPassword is in the shell history of the machine.
const leftPassword = "hunter22"

// Must controls that cannot hold fail the build by their names, without telling a secret that they have found. The machine
// lets its user in as before, after a reboot too.
func TestFailingControlLeavesTheMachineOpen(t *testing.T) {
	w := plugintest.New(t)
	m, image, proxy := stockMachine(t, "trixie", "echo 'export DB_PASSWORD="+leftPassword+"' >/root/.bash_history\n"+stockdebian.AskPassword)
	controls := filepath.Join(t.TempDir(), "site.yaml")
	if err := os.WriteFile(controls, []byte(`family: site-test
controls:
  - id: site-motd-absent
    title: There is no message of the day
    severity: must
    stage: boot
    refs: ["TEST 1"]
    rationale: It greets nobody.
    fix: remove it
    resources:
      - absent: {path: /etc/issue}
`), 0o644); err != nil {
		t.Fatal(err)
	}
	dir, out, code := hardenMachine(t, w, m, image, proxy, fmt.Sprintf("site_controls = [%q]\n    execute_command = \"echo '%s' | sudo -S env {{ .Vars }} sh {{ .Path }}\"", controls, stockdebian.SudoPassword))
	if code == 0 || !strings.Contains(out, "site-motd-absent (fail)") || !strings.Contains(out, "the activation is not armed") {
		t.Errorf("packer build ended with %d", code)
	}
	if !strings.Contains(out, "leaked-secrets-absent (fail)") {
		t.Error("Packer does not name the control that finds secrets")
	}
	saved := plugintest.ReadFile(t, filepath.Join(dir, "machine-report.json"))
	if !strings.Contains(saved, "value of DB_PASSWORD in /root/.bash_history") {
		t.Error("the report beside the template does not name the place of the secret")
	}
	if strings.Contains(out+saved+plugintest.ReadFile(t, filepath.Join(dir, "packer.log")), leftPassword) {
		t.Error("the output, the report or the log contains the secret")
	}
	// So that the test can order the reboot.
	if _, err := m.Run(t.Context(), "sudo -S sh -c 'echo \""+stockdebian.User+" ALL=(ALL) NOPASSWD: ALL\" >/etc/sudoers.d/91-test'", stockdebian.SudoPassword+"\n"); err != nil {
		t.Fatal(err)
	}
	if err := m.Reboot(t.Context()); err != nil {
		t.Fatalf("the machine does not come back: %v", err)
	}
	if got, err := m.Run(t.Context(), "systemctl is-active ssh.service; id -un", ""); err != nil || got != "active\n"+stockdebian.User {
		t.Errorf("%q, %v", got, err)
	}
}
