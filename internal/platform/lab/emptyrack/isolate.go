package emptyrack

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const isolatedVariable = "STRONGROOM_LAB_ISOLATED"

// Isolate moves this program into a network namespace of its own, as [Start] requires. A running Go program cannot
// change its user namespace, so the program starts again with the same arguments, and Isolate returns in that run.
func Isolate() error {
	if os.Getenv(isolatedVariable) != "" {
		return os.Unsetenv(isolatedVariable)
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	flags := []string{"--net"}
	if os.Geteuid() != 0 {
		flags = append(flags, "--map-root-user")
	}
	probe := exec.Command("unshare", append(flags, "true")...)
	if output, err := probe.CombinedOutput(); errors.Is(err, exec.ErrNotFound) {
		return hints.With(err, hints.Install("unshare", "util-linux"))
	} else if err != nil {
		return hints.With(fmt.Errorf("create a network namespace: %s", bytes.TrimSpace(output)),
			"allow user namespaces on this host, or run the command as root")
	}
	arguments := append(append(append([]string{"unshare"}, flags...), "--", self), os.Args[1:]...)
	return syscall.Exec(probe.Path, arguments, append(os.Environ(), isolatedVariable+"=1"))
}
