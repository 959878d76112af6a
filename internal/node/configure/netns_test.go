package configure_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// inNamespace marks the test program that was started again in a network namespace of its own.
const inNamespace = "STRONGROOM_TEST_NETNS"

// inOwnNetwork runs the test once more, in a network namespace and a mount namespace of its own. It reports whether this is that run.
func inOwnNetwork(t *testing.T) bool {
	t.Helper()
	if os.Getenv(inNamespace) != "" {
		return true
	}
	again := exec.Command("/proc/self/exe", "-test.run=^"+t.Name()+"$", "-test.v")
	again.Env = append(os.Environ(), inNamespace+"=1")
	again.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}},
	}
	out, err := again.CombinedOutput()
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.ENOSPC) {
		t.Skip("SKIPPED: this machine allows no user namespaces")
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
	return false
}

// setHosts replaces /etc/hosts inside the namespaces of inOwnNetwork.
func setHosts(t *testing.T, content string) {
	t.Helper()
	if os.Getenv(inNamespace) == "" {
		t.Fatal("setHosts would change the machine: call inOwnNetwork first")
	}
	dir := t.TempDir()
	put(t, dir, "hosts", content)
	if err := syscall.Mount(filepath.Join(dir, "hosts"), "/etc/hosts", "", syscall.MS_BIND, ""); err != nil {
		t.Fatal(err)
	}
}

// ip runs ip(8), which must be installed.
func ip(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		t.Fatalf("ip: %v (apt-get install iproute2)\n%s", err, out)
	}
}
