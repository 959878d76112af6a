package change

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/server"
)

func TestRecoveryModeNeverStartsASitesUnit(t *testing.T) {
	n := &Node{Root: t.TempDir(), Server: server.Products[0]}
	if got := n.recoveryUnit(); got != "vault-recovery.service" {
		t.Errorf("the unit is %s", got)
	}
	moved := n.path("/usr/lib/systemd/system/vault-recovery-strongroom.service")
	if err := os.MkdirAll(filepath.Dir(moved), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(moved, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if got := n.recoveryUnit(); got != filepath.Base(moved) {
		t.Errorf("beside a site's unit of the usual name, the unit is %s", got)
	}
}
