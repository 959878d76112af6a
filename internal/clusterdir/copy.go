package clusterdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// CopyDir exists in the directory of a copy for tests, and contains what that directory knew about the original. It is
// apart from the [Record], so that it outlasts a teardown and a checkout of the committed files.
const CopyDir = "copy.state"

// originalRecord is written last, and marks the directory.
const originalRecord = CopyDir + "/" + RecordFile

// IsCopy reports whether the directory describes a copy for tests, whose original may be in use.
func (d Directory) IsCopy() bool {
	_, err := os.Stat(d.Path(originalRecord))
	return err == nil || errors.Is(err, fs.ErrPermission)
}

// BecomeCopy makes the directory forget the original's machines. records are the paths of the platform's files about them.
func (d Directory) BecomeCopy(records ...string) error {
	original, err := d.Record()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(d.Path(CopyDir), 0o755); err != nil {
		return err
	}
	for _, path := range records {
		err := os.Rename(path, d.Path(CopyDir+"/"+filepath.Base(path)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := recordFormat.WriteFile(d.Path(originalRecord), original, 0o644); err != nil {
		return err
	}
	return d.UpdateRecord(func(r *Record) {
		if family := r.Family(); family != nil && family.Own != lineage.Pending { // No teardown may take its backups for the copy's.
			r.SetFamily(family.Restoring(family.Own))
		}
		r.Location = Location{}
		r.Relocations = nil
		r.Teardown = Teardown{}
	})
}

// CheckNotOriginal keeps the directory of a copy from being applied to the original, which has the same name, id and keys.
func (d Directory) CheckNotOriginal(v View) error {
	served, isKnown := v.Lineage()
	if !d.IsCopy() || !isKnown || served == lineage.Unnamed { // The copy of a cluster without a lineage may have none either.
		return nil
	}
	original, err := Directory(d.Path(CopyDir)).Record()
	if err != nil || !original.Family().Contains(served) {
		return err
	}
	return hints.With(fmt.Errorf("%s describes a copy for tests, but the nodes that answer are the original's", d),
		"reach the copy from its own network; if somebody has committed a copy to the original's directory, revert that commit")
}

// CopyTask takes the place of every task to commit or to push the directory of a copy.
func (d Directory) CopyTask() Task {
	return Task{Text: fmt.Sprintf("%s is a COPY for tests, which reaches none of the original's databases. Keep it out of the original's repository, "+
		"and end it with %s. If the original is lost, and this is to be the real cluster, see imagebuild help promote-copy",
		d, d.Command("destroy", "--delete-backups"))}
}

// CommitAdvice returns a text that asks for a commit, or "" for a copy, which must never take the original's place.
func (d Directory) CommitAdvice(text string) string {
	if d.IsCopy() {
		return ""
	}
	return text
}
