//go:build !linux

package rehearse

import (
	"os/exec"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

func startConfined(cmd *exec.Cmd) error { return cmd.Start() }

func (s *server) requiredKeys() (raftdata.Keys, error) {
	return raftdata.Keys{}, hints.NeedsLinux("a passive rehearsal")
}
