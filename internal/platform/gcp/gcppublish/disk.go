package gcppublish

import (
	"cmp"
	"slices"
	"strings"
)

// persistentDisk are the machine series that have Persistent Disk. All series since then have only Hyperdisk:
// https://cloud.google.com/compute/docs/general-purpose-machines
var persistentDisk = []string{
	"a2", "a3", "c2", "c2d", "c3", "c3d", "custom", "e2", "f1", "g1", "g2", "h3", "m1", "m2", "m3", "n1", "n2", "n2d", "t2a", "t2d", "z3",
}

const (
	hyperdisk         = "hyperdisk-balanced"
	smallestHyperdisk = 4 // GiB
)

// diskType returns the type of the root disk.
func (c Config) diskType() string {
	series, _, _ := strings.Cut(c.MachineType, "-")
	if slices.Contains(persistentDisk, series) {
		return cmp.Or(c.DiskType, "pd-balanced")
	}
	return cmp.Or(c.DiskType, hyperdisk)
}

// diskSize returns the size of the root disk in GiB, 0 for that of the image.
func (p *publication) diskSize() int64 {
	if p.config.DiskSize == 0 && p.config.diskType() == hyperdisk && p.image.Size < smallestHyperdisk<<30 {
		return smallestHyperdisk
	}
	return p.config.DiskSize
}
