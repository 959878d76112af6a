package configure_test

import (
	"os/exec"
	"testing"
)

// ip runs ip(8), which must be installed.
func ip(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		t.Fatalf("ip: %v (apt-get install iproute2)\n%s", err, out)
	}
}
