package host

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"time"
)

// Metadata is what a file system knows about a file beyond [FileInfo].
type Metadata struct {
	// Written is when the content last changed. A file that was moved here or unpacked counts from its creation.
	Written time.Time `json:"written,omitzero"`
	// ACL is the POSIX access control list. It is empty if the mode says everything. Otherwise the group's bits of
	// the mode are the mask, which limits all of these entries.
	ACL []ACLEntry `json:"acl,omitempty"`
	// ReadOnly reports that the file system is mounted read-only.
	ReadOnly bool `json:"read_only,omitempty"`
}

// ACLEntry grants permissions to one account or group. The file's own group has an entry too.
type ACLEntry struct {
	Group       bool        `json:"group,omitempty"`
	ID          uint32      `json:"id"`
	Permissions fs.FileMode `json:"permissions"` // 4 to read, 2 to write, 1 to execute
}

// parseACL decodes the attribute system.posix_acl_access: a version, then entries of tag, permissions and id.
func parseACL(b []byte, gid uint32) ([]ACLEntry, error) {
	const (
		version, entrySize               = 2, 8
		namedUser, fileGroup, namedGroup = 0x02, 0x04, 0x08
	)
	if len(b)%entrySize != 4 || binary.LittleEndian.Uint32(b) != version {
		return nil, errors.New("the access control list has an unknown format")
	}
	var out []ACLEntry
	for b = b[4:]; len(b) > 0; b = b[entrySize:] {
		permissions, id := fs.FileMode(binary.LittleEndian.Uint16(b[2:])&0o7), binary.LittleEndian.Uint32(b[4:])
		switch binary.LittleEndian.Uint16(b) {
		case namedUser:
			out = append(out, ACLEntry{ID: id, Permissions: permissions})
		case fileGroup:
			out = append(out, ACLEntry{Group: true, ID: gid, Permissions: permissions})
		case namedGroup:
			out = append(out, ACLEntry{Group: true, ID: id, Permissions: permissions})
		}
	}
	return out, nil
}
