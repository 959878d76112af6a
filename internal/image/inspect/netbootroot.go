package inspect

import (
	"bytes"
	"debug/pe"
	"errors"
	"fmt"
	"io"
	"strconv"
)

// Paths of the root in the initrd of a netboot image.
const (
	netbootRoot   = "strongroom/root.squashfs"
	netbootHashes = "strongroom/root.verity"
)

// embeddedRoot finds the root in a unified kernel image for netboot: it is in the last cpio archive of the initrd, which is not compressed.
func (in *inspector) embeddedRoot(k *kernel) {
	initrd, members, err := k.archive()
	if errors.Is(err, errNoArchive) {
		return
	}
	if err != nil {
		in.add("netboot-root", Fail, k.Path, "cannot read the cpio archive with the root: %w", err)
		return
	}
	for name, d := range map[string]**device{netbootRoot: &in.root, netbootHashes: &in.hashes} {
		m, ok := members[name]
		if !ok {
			in.add("netboot-root", Fail, k.Path, "the cpio archive with the root has no %s", name)
			continue
		}
		*d = &device{name: name, SectionReader: io.NewSectionReader(initrd, m.at, m.size)}
	}
}

// archive returns the initrd, and the members of its archive with the root.
func (k *kernel) archive() (*io.SectionReader, map[string]member, error) {
	p, err := pe.NewFile(k.file)
	if err != nil {
		return nil, nil, err
	}
	defer p.Close()
	s := p.Section(".initrd")
	if s == nil {
		return nil, nil, errNoArchive
	}
	initrd := io.NewSectionReader(k.file, int64(s.Offset), int64(min(s.VirtualSize, s.Size)))
	members, err := findArchive(initrd)
	return initrd, members, err
}

type member struct{ at, size int64 }

var errNoArchive = errors.New("no cpio archive with a root")

// findArchive looks for a cpio archive that begins with the directory of the root. Archives are aligned to four bytes.
func findArchive(r *io.SectionReader) (map[string]member, error) {
	const step = 1 << 20
	magic := []byte(cpioMagic)
	buf := make([]byte, step+cpioHeader+16)
	for at := int64(0); at < r.Size(); at += step {
		n, err := r.ReadAt(buf, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("cannot read byte %d of the initrd: %w", at, err)
		}
		for i := 0; i < n; {
			j := bytes.Index(buf[i:n], magic)
			if j < 0 {
				break
			}
			i += j
			if (at+int64(i))%4 == 0 && i < step && i+cpioHeader+len("strongroom") <= n && bytes.HasPrefix(buf[i+cpioHeader:n], []byte("strongroom\x00")) {
				return readArchive(io.NewSectionReader(r, at+int64(i), r.Size()-at-int64(i)), at+int64(i))
			}
			i += len(magic)
		}
	}
	return nil, errNoArchive
}

// A header of the "newc" format is ASCII: the magic and thirteen numbers of eight hex digits.
const (
	cpioMagic  = "070701"
	cpioHeader = 110
	cpioSize   = 6 + 8*6
	cpioName   = 6 + 8*11
)

// readArchive lists the members of a cpio archive that begins at byte base of the initrd.
func readArchive(r *io.SectionReader, base int64) (map[string]member, error) {
	members := map[string]member{}
	h := make([]byte, cpioHeader)
	const most = 64
	for at := int64(0); len(members) < most; {
		if _, err := r.ReadAt(h, at); err != nil {
			return nil, fmt.Errorf("truncated at byte %d of the initrd", base+at)
		}
		if string(h[:len(cpioMagic)]) != cpioMagic {
			return nil, fmt.Errorf("no valid cpio header at byte %d of the initrd", base+at)
		}
		size, err := strconv.ParseUint(string(h[cpioSize:cpioSize+8]), 16, 32)
		length, err2 := strconv.ParseUint(string(h[cpioName:cpioName+8]), 16, 32)
		if err != nil || err2 != nil || length == 0 || length > 4096 {
			return nil, fmt.Errorf("no valid cpio header at byte %d of the initrd", base+at)
		}
		name := make([]byte, length)
		if _, err := r.ReadAt(name, at+cpioHeader); err != nil {
			return nil, fmt.Errorf("truncated at byte %d of the initrd", base+at)
		}
		text := string(bytes.TrimRight(name, "\x00"))
		if text == "TRAILER!!!" {
			return members, nil
		}
		content := (at + cpioHeader + int64(length) + 3) / 4 * 4
		if content+int64(size) > r.Size() {
			return nil, fmt.Errorf("%s, at byte %d of the initrd, is truncated", text, base+content)
		}
		members[text] = member{base + content, int64(size)}
		at = (content + int64(size) + 3) / 4 * 4
	}
	return nil, fmt.Errorf("more than %d members", most)
}
