package fat

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

// Finding is an inconsistency of the file system.
type Finding struct {
	At      int64 // byte offset on the device
	Message string
	// Unused is set for data in space that no file uses. A new file system has only zeros there, a used one may have anything.
	Unused bool
}

// NonZero finds the first byte between start and end that is not zero.
type NonZero func(start, end int64) (at int64, found bool, err error)

// Verify verifies everything but the files: the second copies, and that free space is empty.
func (f *FS) Verify(nonZero NonZero) ([]Finding, error) {
	var out []Finding
	add := func(unused bool, at int64, message string, args ...any) {
		out = append(out, Finding{at, fmt.Sprintf(message, args...), unused})
	}
	if f.tables == 2 {
		at, err := f.differs(f.reserved, f.reserved+f.tableLen, f.tableLen)
		if err != nil {
			return nil, err
		}
		if at >= 0 {
			add(false, f.reserved+at, "the two allocation tables differ, first at their byte %d", at)
		}
	}
	if f.backup > 0 && f.backup < f.reserved {
		at, err := f.differs(0, f.backup, f.sector)
		if err != nil {
			return nil, err
		}
		if at >= 0 {
			add(false, at, "the boot sector and its backup at byte %d differ, first at their byte %d", f.backup, at)
		}
	}
	if err := f.verifyInfo(add); err != nil {
		return nil, err
	}
	zero := func(what string, start, end int64) error {
		at, found, err := nonZero(start, end)
		if err == nil && found {
			add(true, at, "unexpected data in %s", what)
		}
		return err
	}
	known := f.sector
	if f.info > 0 {
		known = f.info + f.sector
	}
	for at := known; at < f.reserved; at += f.sector {
		if f.backup > 0 && (at == f.backup || at == f.backup+f.info) {
			continue
		}
		if err := zero("a reserved sector", at, at+f.sector); err != nil {
			return nil, err
		}
	}
	for c := uint32(2); c < f.clusters+2; c++ {
		switch first := c; {
		case f.used[c]:
		case f.entry(c) == 0:
			for c+1 < f.clusters+2 && !f.used[c+1] && f.entry(c+1) == 0 {
				c++
			}
			if err := zero("free space", f.Place(first), f.Place(c)+f.ClusterSize); err != nil {
				return nil, err
			}
		default:
			add(false, f.Place(c), "cluster %d is marked as used, but belongs to no file", c)
		}
		if len(out) > 32 {
			break
		}
	}
	for _, file := range f.Files {
		if n := len(file.chain); n > 0 {
			at := f.Place(file.chain[n-1])
			if rest := file.Size % f.ClusterSize; rest != 0 {
				if err := zero("the space after the end of /"+file.Path, at+rest, at+f.ClusterSize); err != nil {
					return nil, err
				}
			}
		}
	}
	for _, s := range f.lastOfEntries {
		if err := zero("the space after the last entry of a directory", s.at, s.at+s.size); err != nil {
			return nil, err
		}
	}
	return out, zero("the space after the file system", f.Place(f.clusters+2), f.size)
}

func (f *FS) verifyInfo(add func(bool, int64, string, ...any)) error {
	if f.info <= 0 || f.info >= f.reserved {
		return nil
	}
	b := make([]byte, 512)
	if _, err := f.r.ReadAt(b, f.info); err != nil {
		return fmt.Errorf("cannot read byte %d: %w", f.info, err)
	}
	if !bytes.HasPrefix(b, []byte("RRaA")) || string(b[484:488]) != "rrAa" || b[510] != 0x55 || b[511] != 0xaa {
		add(false, f.info, "no signature in the FSInfo sector")
		return nil
	}
	free := uint32(0)
	for c := uint32(2); c < f.clusters+2; c++ {
		if f.entry(c) == 0 {
			free++
		}
	}
	if recorded := le.Uint32(b[488:]); recorded != free && recorded != 0xffffffff {
		add(false, f.info+488, "FSInfo has %d free clusters, but there are %d", recorded, free)
	}
	return nil
}

// differs compares two ranges, and returns the first different byte or -1.
func (f *FS) differs(a, b, size int64) (int64, error) {
	x, y := make([]byte, 64<<10), make([]byte, 64<<10)
	for done := int64(0); done < size; {
		n := min(int64(len(x)), size-done)
		if _, err := f.r.ReadAt(x[:n], a+done); err != nil && !errors.Is(err, io.EOF) {
			return 0, fmt.Errorf("cannot read byte %d: %w", a+done, err)
		}
		if _, err := f.r.ReadAt(y[:n], b+done); err != nil && !errors.Is(err, io.EOF) {
			return 0, fmt.Errorf("cannot read byte %d: %w", b+done, err)
		}
		if !bytes.Equal(x[:n], y[:n]) {
			i := 0
			for x[i] == y[i] {
				i++
			}
			return done + int64(i), nil
		}
		done += n
	}
	return -1, nil
}
