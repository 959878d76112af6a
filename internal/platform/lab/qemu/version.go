package qemu

import (
	"fmt"
	"os/exec"
)

// version is a release of QEMU. It is zero if it is unknown, which selects the most cautious settings.
type version struct{ major, minor int }

func (p platform) version() version {
	output, _ := exec.Command(p.program, "--version").Output() // Start reports a missing QEMU.
	return parseVersion(string(output))
}

func parseVersion(output string) version {
	var v version
	if _, err := fmt.Sscanf(output, "QEMU emulator version %d.%d", &v.major, &v.minor); err != nil {
		return version{}
	}
	return v
}

func (v version) isAtLeast(major, minor int) bool {
	if v.major != major {
		return v.major > major
	}
	return v.minor >= minor
}
