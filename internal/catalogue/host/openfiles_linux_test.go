package host

import (
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestProcessThatEndsBeforeItsMountsAreReadIsGone(t *testing.T) {
	child := exec.Command("true")
	must.NoError(t, child.Start())
	defer child.Wait()
	must.NoError(t, unix.Waitid(unix.P_PID, child.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil))

	proc := &procDir{fd: must.Get(unix.Open("/proc", unix.O_RDONLY|unix.O_CLOEXEC, 0)), buf: make([]byte, 4096)}
	defer proc.close()
	if _, err := proc.mounts(child.Process.Pid); !gone(err) {
		t.Errorf("got %v, which makes a control unknown", err)
	}
}
