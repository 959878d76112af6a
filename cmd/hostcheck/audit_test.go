package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRotationRunsUnderTheLockAndDeletesOnlyWhatNoOutboxManages(t *testing.T) {
	t.Setenv("AUDIT_ROTATE_KEEP", "1")
	for name, c := range map[string]struct {
		state string
		left  int
	}{
		"sealing":           {`{"settings": {"recipients": ["key"]}}`, 3},
		"no snapshot block": {`{"settings": {}}`, 2},
	} {
		directory := t.TempDir()
		must.NoError(t, os.Mkdir(directory+"/outbox", 0o700))
		for file, content := range map[string]string{
			"audit.log": "", "audit.log.1": "", "audit.log.2": "", "outbox/state.json": c.state,
			"rule": fmt.Sprintf("%s/audit.log {\n size 1M\n rotate -1\n}\n", directory),
		} {
			must.NoError(t, os.WriteFile(filepath.Join(directory, file), []byte(content), 0o600))
		}
		room := auditRoomCommand()
		room.SetOut(io.Discard)
		room.SetArgs([]string{directory + "/rule", "--", "sh", "-c", `flock -n "$0" true || touch "$0/locked"`, directory})
		must.NoError(t, room.ExecuteContext(t.Context()))
		if left := must.Get(filepath.Glob(directory + "/audit.log*")); len(left) != c.left {
			t.Errorf("%s: left %v", name, left)
		}
		if _, err := os.Stat(directory + "/locked"); err != nil {
			t.Errorf("%s: the command has not run under the lock: %v", name, err)
		}
	}
}
