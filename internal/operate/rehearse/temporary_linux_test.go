package rehearse

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestTemporaryFolderDoesNotOutliveAKilledProcess(t *testing.T) {
	const parentVariable = "STRONGROOM_TEST_PARENT"
	if parent := os.Getenv(parentVariable); parent != "" {
		folder := must.Get(new(TemporaryFolders).Make(parent, ""))
		must.NoError(t, os.WriteFile(filepath.Join(folder, "vault.db"), nil, 0o600))
		must.NoError(t, syscall.Kill(0, syscall.SIGKILL)) // Its whole group, as a terminal or a CI job does.
	}
	parent := t.TempDir()
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), parentVariable+"="+parent)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.Exited() {
		t.Fatalf("the process was not killed: %v: %s", err, out)
	}
	eventually.True(t, "the folder is removed", time.Minute, func() bool { return len(must.Get(os.ReadDir(parent))) == 0 })
}
