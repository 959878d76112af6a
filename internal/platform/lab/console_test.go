package lab

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var _ vm.ConsoleReader = driver{}

func TestLastLineOfAConsoleIsPlainText(t *testing.T) {
	path := filepath.Join(t.TempDir(), "console.log")
	for _, earlier := range []int{0, consoleTail} {
		console := strings.Repeat("earlier\r\n", earlier) + "[\x1b[0;32m  OK  \x1b[0m] Mounted /var.\r\r\n\x1b[K\r\n"
		must.NoError(t, os.WriteFile(path, []byte(console), 0o600))
		if got := lastLine(path); got != "[ OK ] Mounted /var." {
			t.Errorf("after %d lines: %q", earlier, got)
		}
	}
}
