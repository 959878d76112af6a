package rehearse

import (
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// startConfined starts a server that neither outlives this process nor dumps core, because its memory contains keys.
func startConfined(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}); err != nil {
		return err
	}
	return cmd.Start()
}

// requiredKeys returns which shares the server's data requires.
func (s *server) requiredKeys() (raftdata.Keys, error) {
	state, err := raftdata.Directory{Path: s.data()}.Do(raftdata.Request{Step: raftdata.ReadKeys})
	return state.Keys, err
}
