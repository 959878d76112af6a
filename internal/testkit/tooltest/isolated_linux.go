package tooltest

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

const isolated = "STRONGROOM_TEST_ISOLATED"

// Isolated installs the tools, and runs the test once more in network, mount and process namespaces of its own. It
// reports whether this is that run, in which only the loopback interface exists. Such tests run in parallel.
func Isolated(t *testing.T, tools ...string) bool {
	t.Helper()
	if os.Getenv(isolated) == t.Name() {
		if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
			t.Fatalf("ip: %v\n%s", err, out)
		}
		return true
	}
	for _, tool := range tools {
		Path(t, tool)
	}
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	// The process namespace ends whatever an interrupted test leaves running.
	only := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	again := exec.CommandContext(t.Context(), "unshare", "--map-root-user", "--net", "--mount-proc", "--pid",
		"--kill-child", self, "-test.run="+only, "-test.v")
	again.Env = append(os.Environ(), isolated+"="+t.Name())
	again.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if out, err := again.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()+" ") {
		t.Fatalf("the isolated test has not passed: %v\n%s", err, out)
	}
	return false
}
