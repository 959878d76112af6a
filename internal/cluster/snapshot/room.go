package snapshot

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// nodeDirectory is a file sink, unless make_room is false. It leaves room for the node's state and journal, which share its file system.
type nodeDirectory struct {
	File
	// spare returns how many more bytes the archives may take.
	spare func(directory string) int64
}

// Create implements [Sink]. The small files beside an archive may use the reserve.
func (d nodeDirectory) Create(ctx context.Context, name string) (Upload, error) {
	upload, err := d.File.Create(ctx, name)
	if err != nil || CheckName(name) != nil {
		return upload, err
	}
	return sparingUpload{upload, d}, nil
}

type sparingUpload struct {
	Upload
	in nodeDirectory
}

func (u sparingUpload) Write(p []byte) (int, error) {
	if int64(len(p)) > u.in.spare(u.in.Directory) {
		return 0, hints.With(fmt.Errorf("the backup would fill the file system of %s", u.in.Directory),
			"reduce keep_least in node.hcl, or replace the sink with an object store")
	}
	return u.Upload.Write(p)
}

// makeRoom deletes the oldest backups beyond [Retention.Least] until an archive of twice the last size would fit. It
// returns the number of deleted files. Another lineage on a node's own disk is one that this machine has left, so it goes first.
func (t *Taker) makeRoom(ctx context.Context, d nodeDirectory, v inventory) (removed int) {
	counted := slices.Concat(v.counted(), v.related)
	protected := min(len(counted), max(t.Retention.Least, 1))
	for _, b := range slices.Backward(counted[protected:]) {
		if d.spare(d.Directory) >= 2*counted[0].Encrypted.Size {
			break
		}
		files, err := prune(ctx, d, [][]string{b.files()}, "")
		removed += files
		t.Log.Warn("deleting a backup early, because the disk is nearly full", "sink", d.Name(), "archive", b.Archive, "error", err)
	}
	return removed
}
