package host

import (
	"encoding/binary"
	"fmt"
	"path"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/catalogue/packed"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
)

// VerifiedDigest returns the SHA-256 of a program of this machine if dm-verity proves it. It never reads the program.
func VerifiedDigest(name string) (sum string, ok bool) {
	l, err := Live(LiveOptions{})
	if err != nil {
		return "", false
	}
	defer l.Close()
	var file unix.Stat_t
	if unix.Stat(name, &file) != nil {
		return "", false
	}
	return l.verifiedDigest(name, file)
}

// verifiedDigest returns the digest that the bake has checked, if the file is the one that it has packed under that
// name: see package packed. In any doubt there is none, and the caller reads the file.
func (l *LiveHost) verifiedDigest(name string, file unix.Stat_t) (sum string, ok bool) {
	if !l.isVerifiedRoot(uint64(file.Dev)) {
		return "", false
	}
	sum, listed := l.packedPrograms().SHA256[name]
	if !listed {
		return "", false
	}
	// Another file of the same root can be mounted over the program.
	inode, found := l.packedInode(name)
	if !found || inode != file.Ino {
		return "", false
	}
	return sum, true
}

// isVerifiedRoot reports whether a device contains the root file system, and is the dm-verity device that a bake has
// marked for the root hash of this boot.
func (l *LiveHost) isVerifiedRoot(device uint64) bool {
	var top unix.Stat_t
	if unix.Fstat(l.fd, &top) != nil || uint64(top.Dev) != device {
		return false
	}
	var system unix.Statfs_t
	if unix.Fstatfs(l.fd, &system) != nil || system.Type != unix.SQUASHFS_MAGIC {
		return false
	}
	arguments, err := l.KernelArguments()
	rootHash := slotstate.RootHash(arguments)
	ignoresCorruption := slices.ContainsFunc(arguments, func(a string) bool { return strings.Contains(a, "ignore-corruption") })
	if err != nil || rootHash == "" || ignoresCorruption {
		return false
	}
	uuid, err := l.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/dm/uuid", unix.Major(device), unix.Minor(device)))
	return err == nil && string(uuid) == fmt.Sprintf("CRYPT-VERITY-%x-root\n", packed.VerityUUID(rootHash))
}

// openPacked opens a path of the root file system itself. It fails at any link or mount on the way.
func (r root) openPacked(name string, flags uint64) (int, error) {
	return unix.Openat2(r.fd, name, &unix.OpenHow{
		Flags:   flags | unix.O_CLOEXEC,
		Resolve: unix.RESOLVE_IN_ROOT | unix.RESOLVE_NO_XDEV | unix.RESOLVE_NO_SYMLINKS,
	})
}

// packedPrograms returns an empty list if the root has none that can be read.
func (r root) packedPrograms() packed.Programs {
	fd, err := r.openPacked(packed.Path, unix.O_RDONLY|unix.O_NONBLOCK)
	if err != nil {
		return packed.Programs{}
	}
	defer unix.Close(fd)
	content, err := readAll(fd, 0)
	if err != nil {
		return packed.Programs{}
	}
	programs, _ := packed.Format.Decode(content)
	return programs
}

// packedInode returns the inode of a name in the root file system, whatever is mounted over it. Only the directory's
// entry shows that inode, and ExecPaths= mounts hostcheck over itself in each of its units.
func (r root) packedInode(name string) (inode uint64, found bool) {
	fd, err := r.openPacked(path.Dir(name), unix.O_RDONLY|unix.O_DIRECTORY)
	if err != nil {
		return 0, false
	}
	defer unix.Close(fd)
	const lengthAt, nameAt = unsafe.Offsetof(unix.Dirent{}.Reclen), unsafe.Offsetof(unix.Dirent{}.Name)
	buffer := make([]byte, 32<<10)
	for {
		n, err := unix.Getdents(fd, buffer)
		if err != nil || n == 0 {
			return 0, false
		}
		for entries := buffer[:n]; len(entries) > 0; {
			length := binary.NativeEndian.Uint16(entries[lengthAt:])
			if unix.ByteSliceToString(entries[nameAt:length]) == path.Base(name) {
				return binary.NativeEndian.Uint64(entries), true
			}
			entries = entries[length:]
		}
	}
}
