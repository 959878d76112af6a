package logs

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// AuditJournalSize has the size of the journal on the audit partition, whose settings link to it. The other journal ignores
// the file, because its name does not end in .conf.
const AuditJournalSize = "strongroom-audit.size"

// SizeJournal writes the settings with which journald takes a third of the partition at a mount point. The rest is for the
// node's state and its backups. On a file system that others use too, it leaves journald's own limit of a tenth.
//
// Beside them it writes [AuditJournalSize]. The audit partition may not exist yet, but it is as large as this one.
func SizeJournal(mountPoint, settings string) error {
	if sharesFileSystem(mountPoint) {
		return nil
	}
	var disk unix.Statfs_t
	if err := unix.Statfs(mountPoint, &disk); err != nil {
		return fmt.Errorf("%s: %w", mountPoint, err)
	}
	size := disk.Blocks * uint64(disk.Bsize)
	maxUse := max(size/3, min(size/2, 128<<20))
	// This is half of what the backups leave free. With journald's default, they could displace the whole journal.
	keepFree := min(size/8, 128<<20)
	content := fmt.Appendf(nil, "[Journal]\nSystemMaxUse=%dM\nSystemKeepFree=%dM\n", maxUse>>20, keepFree>>20)
	ofAudit := fmt.Appendf(nil, "[Journal]\nSystemMaxUse=%dM\n", size/3>>20)
	return errors.Join(
		atomicfile.WriteFile(settings, content, 0o644),
		atomicfile.WriteFile(filepath.Join(filepath.Dir(settings), AuditJournalSize), ofAudit, 0o644),
	)
}

// sharesFileSystem reports whether a directory is known to be only a part of its file system, as it is on most installed
// machines and in containers.
func sharesFileSystem(directory string) bool {
	mounts, err := procfs.GetMounts()
	if err != nil {
		return false
	}
	for _, m := range slices.Backward(mounts) {
		if m.MountPoint == directory {
			return m.Root != "/"
		}
	}
	return true
}
