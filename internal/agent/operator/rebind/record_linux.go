package rebind

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/binding"
)

const maxRecord = 64 << 10

// record is an announcement inside a partition. It is written after the interim slots of all partitions. Its Until is
// zero once they are being removed.
type record struct {
	binding.Announcement
	Before boot `json:"before"`
	// Authorities are the entries of db under which the changed machine may have booted.
	Authorities []string `json:"authorities,omitempty"`
}

var recordFormat = stored.Format[record]{Schema: "strongroom.announcement/v1"}

func (r *record) interimPCRs() string {
	if r.AnyCode {
		return anyCodePCRs
	}
	return sameCodePCRs
}

func (p partition) recordPath() string { return filepath.Join(p.directory, ".strongroom-announcement") }

// readRecord returns nil if there is none that can be read.
func (p partition) readRecord() *record {
	r, err := recordFormat.Decode(p.recordContent())
	if err != nil {
		return nil
	}
	return &r
}

// recordContent returns nil unless this program has written the file. The directory belongs to the server's account.
func (p partition) recordContent() []byte {
	if !p.mounted { // The directory is then a part of /var.
		return nil
	}
	file, err := os.OpenFile(p.recordPath(), os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	defer file.Close()
	var info unix.Stat_t
	if unix.Fstat(int(file.Fd()), &info) != nil || int(info.Uid) != os.Geteuid() {
		return nil
	}
	content, err := text.ReadAll(file, maxRecord)
	if err != nil {
		return nil
	}
	return content
}

func (r *record) writeTo(p partition) error {
	content, err := recordFormat.Encode(*r, p.recordContent())
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(p.recordPath(), content, 0o600, atomicfile.Durable)
}

func (p partition) removeRecord() error {
	if err := os.Remove(p.recordPath()); err != nil {
		return err
	}
	return atomicfile.SyncDirectory(p.directory)
}
