package logs

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// RotationPath is the file whose change makes strongroom-rotate.path run logrotate.
const RotationPath = "/run/hostcheck-audit/rotate"

// repeatInterval is how soon a request is repeated on a partition that stays nearly full. One that arrives during a
// rotation is lost.
const repeatInterval = 3 * time.Second

// Rotation asks for a rotation ahead of its timer, because a busy server can fill a partition within a minute.
type Rotation struct {
	Request string // the file to write
	Keep    int    // number of rotated files that stay, or KeepAll

	asked   position // where the audit log ended at the last request
	askedAt time.Time
	// isPressing means that the partition was nearly full, so a lack of new entries may be a lack of room.
	isPressing bool
}

// askIfDue makes a request when the audit log, which ends at a position, has outgrown its share of the partition, or
// when the partition is nearly full.
func (r *Rotation) askIfDue(file string, end position, now time.Time) error {
	audit, err := ReadAudit(filepath.Dir(file))
	if err != nil {
		return err
	}
	r.isPressing = audit.IsNearlyFull()
	if !r.isDue(end, audit, now) {
		return nil
	}
	r.asked = end
	r.askedAt = now
	if err := os.WriteFile(r.Request, nil, 0o644); err != nil {
		return fmt.Errorf("cannot ask for a rotation: %w", err)
	}
	return nil
}

func (r *Rotation) isDue(end position, partition Audit, now time.Time) bool {
	// A quarter stays free for what the server writes until it has reopened the file.
	share := int64(partition.Size) * 3 / 4 / int64(expectedFiles(r.Keep)+1)
	// logrotate leaves a file alone until it has audit_rotate_size, so the request is repeated while the file grows.
	grown := end.Offset - r.asked.Offset
	isRecent := end.Inode == r.asked.Inode && grown >= 0 && grown < share/32
	// A request also runs [Retention.MakeRoom]. Without that, a file that has less room than its share would fill the partition.
	if partition.IsNearlyFull() {
		return !isRecent || now.Sub(r.askedAt) >= repeatInterval
	}
	return end.Offset > share && !isRecent
}
