package snapshot

import (
	"context"
	"io"
	"time"

	"filippo.io/age"
)

// ReplacedFolder contains the states that restores have overwritten. It lies inside a folder of backups, whose listings
// skip it, so such a state never counts as the newest backup, and no retention deletes it.
const ReplacedFolder = "replaced"

// Replaced returns the [ReplacedFolder] of a folder of backups.
func (f File) Replaced() File { return f.below(ReplacedFolder) }

// Save stores one snapshot outside any schedule, as a node does: verified, encrypted, read back, and with a manifest. It
// deletes nothing. m describes the server, and Save returns the name of the archive.
func (f File) Save(ctx context.Context, plain io.Reader, m Manifest, recipient string) (archive string, _ error) {
	recipients, prints, err := parseRecipients([]string{recipient})
	if err != nil {
		return "", err
	}
	m.Schema = Schema
	m.Recipients = prints
	m.Taken = time.Now().UTC().Truncate(time.Second)
	m.Archive = name(m.ClusterName, m.ClusterID, m.Taken)
	if CheckName(m.Archive) != nil { // The server accepts any name, and may hide it.
		m.Archive = name("cluster", m.ClusterID, m.Taken)
	}
	upload, err := f.Create(ctx, m.Archive)
	if err != nil {
		return "", err
	}
	if err := f.complete(ctx, upload, plain, m, recipients); err != nil {
		upload.Abort()
		return "", err
	}
	return m.Archive, nil
}

func (f File) complete(ctx context.Context, upload Upload, plain io.Reader, m Manifest, recipients []age.Recipient) error {
	if err := stream(plain, &m, upload, recipients); err != nil {
		return err
	}
	if err := upload.Commit(); err != nil {
		return err
	}
	if err := readBack(ctx, f, m); err != nil {
		return err
	}
	m.Verified = time.Now().UTC().Truncate(time.Second)
	return putManifest(ctx, f, m)
}
