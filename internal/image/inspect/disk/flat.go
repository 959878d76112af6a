package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/strongroom/strongroom/internal/base/disk/sparse"
)

// flat is a raw disk.
type flat struct{ *os.File }

func (f flat) Close() error { return nil } // Disk closes the file

func (f flat) data(at int64) (start, end int64, err error) { return sparse.Data(f.File, at) }

// Fields of a VHD's footer, big-endian: Microsoft, Virtual Hard Disk Image Format Specification 1.0.
const (
	vhdCookie   = "conectix"
	vhdFooter   = 512
	vhdSize     = 48 // current size, 8 bytes
	vhdType     = 60 // 4 bytes
	vhdChecksum = 64 // ones' complement of the sum of all other bytes, 4 bytes
	vhdFixed    = 2
)

// openFlat opens a raw disk, or a fixed VHD: a raw disk with a footer.
func openFlat(file *os.File, size int64) (content, int64, error) {
	if size%sector != 0 {
		return nil, 0, fmt.Errorf("the file size, %d bytes, is not a multiple of the sector size, %d: truncated, or not a disk", size, sector)
	}
	footer := make([]byte, vhdFooter)
	if _, err := file.ReadAt(footer, size-vhdFooter); err != nil {
		return nil, 0, err
	}
	if !bytes.HasPrefix(footer, []byte(vhdCookie)) {
		return flat{file}, size, nil
	}
	size -= vhdFooter
	if err := checkFooter(footer, size); err != nil {
		return nil, 0, fmt.Errorf("vhd: footer at byte %d: %w", size, err)
	}
	return vhd{flat{file}, size}, size, nil
}

func checkFooter(footer []byte, size int64) error {
	var sum uint32
	for i, b := range footer {
		if i < vhdChecksum || i >= vhdChecksum+4 {
			sum += uint32(b)
		}
	}
	switch {
	case binary.BigEndian.Uint32(footer[vhdChecksum:]) != ^sum:
		return errors.New("checksum mismatch")
	case binary.BigEndian.Uint32(footer[vhdType:]) != vhdFixed:
		return errors.New("not a fixed disk")
	case binary.BigEndian.Uint64(footer[vhdSize:]) != uint64(size):
		return fmt.Errorf("disk size is %d bytes, but the file has %d bytes before the footer", binary.BigEndian.Uint64(footer[vhdSize:]), size)
	}
	return nil
}

// vhd is a fixed VHD: it hides the footer.
type vhd struct {
	flat
	size int64
}

func (v vhd) ReadAt(b []byte, at int64) (int, error) {
	return io.NewSectionReader(v.flat, 0, v.size).ReadAt(b, at)
}
