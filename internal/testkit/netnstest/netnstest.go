// Package netnstest runs a test in a network namespace of its own.
package netnstest

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

const insideVariable = "STRONGROOM_NETNSTEST"

// Inside runs the test or subtest once more, in a namespace that has only the loopback interface, and reports whether
// this is that run. The caller returns if it is not. The inner run also gets the variables, each written NAME=VALUE.
func Inside(t *testing.T, variables ...string) bool {
	t.Helper()
	if os.Getenv(insideVariable) != "" {
		if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return true
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	// The namespace for processes ends all that the test has started, also when the test crashes.
	arguments := []string{"--net", "--pid", "--fork", "--kill-child", "--mount-proc",
		self, "-test.v", "-test.run=^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"}
	if deadline, ok := t.Deadline(); ok {
		arguments = append(arguments, "-test.timeout="+(time.Until(deadline)*19/20).String())
	}
	if os.Geteuid() != 0 {
		arguments = append([]string{"--map-root-user"}, arguments...)
	}
	again := exec.CommandContext(t.Context(), "unshare", arguments...)
	again.Env = append(append(os.Environ(), variables...), insideVariable+"=1", "PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin")
	again.Stdout, again.Stderr = t.Output(), t.Output()
	if err := again.Run(); err != nil {
		t.Fatalf("the test has failed in its namespace: %v", err)
	}
	return false
}
