package logs

import (
	"fmt"
	"os"
	"path/filepath"
)

// RotationPath is the file whose change makes strongroom-rotate.path run logrotate.
const RotationPath = "/run/hostcheck-audit/rotate"

// Rotation asks for a rotation ahead of its timer, because a busy server can fill a partition within a minute.
type Rotation struct {
	Request string // the file to write
	Keep    int    // number of rotated files that stay

	asked position // where the audit log ended at the last request
}

// askIfDue makes a request when the audit log, which ends at a position, has outgrown its share of the partition, or
// when the partition is nearly full.
func (r *Rotation) askIfDue(file string, end position) error {
	audit, err := ReadAudit(filepath.Dir(file))
	if err != nil {
		return err
	}
	if !r.isDue(end, audit) {
		return nil
	}
	r.asked = end
	if err := os.WriteFile(r.Request, nil, 0o644); err != nil {
		return fmt.Errorf("cannot ask for a rotation: %w", err)
	}
	return nil
}

func (r *Rotation) isDue(end position, partition Audit) bool {
	// A quarter stays free for what the server writes until it has reopened the file.
	share := int64(partition.Size) * 3 / 4 / int64(r.Keep+1)
	// logrotate leaves a file alone until it has audit_rotate_size, so the request is repeated while the file grows.
	grown := end.Offset - r.asked.Offset
	isRecent := end.Inode == r.asked.Inode && grown >= 0 && grown < share/32
	// A request also runs [Retention.MakeRoom]. Without that, a file that has less room than its share would fill the partition.
	isNearlyFull := partition.Available < partition.Size/16
	return (end.Offset > share || isNearlyFull) && !isRecent
}
