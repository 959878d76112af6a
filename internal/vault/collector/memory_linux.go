package collector

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// MachineMemory returns the bytes of memory that this machine has.
func MachineMemory() (uint64, error) {
	var system unix.Sysinfo_t
	if err := unix.Sysinfo(&system); err != nil {
		return 0, fmt.Errorf("read the size of the memory: %w", err)
	}
	return system.Totalram * uint64(system.Unit), nil
}
