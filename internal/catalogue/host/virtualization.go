package host

import (
	"context"
	"slices"
)

// Virtualization answers ErrNotRunning.
func (NotRunning) Virtualization(context.Context) (string, error) { return "", ErrNotRunning }

// containers are systemd's identifiers of containers; all others are virtual machines.
var containers = []string{
	"systemd-nspawn", "lxc-libvirt", "lxc", "openvz", "docker", "podman", "rkt", "wsl", "proot", "pouch", "container-other",
}

// Tier maps the result of Virtualization to the tiers of the hardening guide: "metal", "vm" or "container".
func Tier(virtualization string) string {
	switch {
	case virtualization == "":
		return "metal"
	case slices.Contains(containers, virtualization):
		return "container"
	}
	return "vm"
}
