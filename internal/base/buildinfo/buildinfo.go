// Package buildinfo reads the build information of Go programs, including those that a packager has rewritten with patchelf.
package buildinfo

import (
	"debug/buildinfo"
	"debug/elf"
	"encoding/binary"
	"io"
	"math"
	"runtime/debug"
)

// Read is [buildinfo.Read] with a workaround: the standard library takes an empty segment at address 0 for one that contains every address.
// Go's linker lists such segments last, where they do no harm; patchelf sorts them to the front.
func Read(r io.ReaderAt) (*debug.BuildInfo, error) {
	return buildinfo.Read(patched{r, emptySegmentAddresses(r)})
}

// emptySegmentAddresses returns the file offsets of p_vaddr of the empty segments at address 0, in a program for amd64 or arm64.
// It leaves errors to the standard library, which reads the same headers.
func emptySegmentAddresses(r io.ReaderAt) (offsets []int64) {
	const vaddrOffset = 16
	read := func(offset int64, into any) bool {
		return offset >= 0 && binary.Read(io.NewSectionReader(r, offset, math.MaxInt64-offset), binary.LittleEndian, into) == nil
	}
	var header elf.Header64
	if !read(0, &header) || string(header.Ident[:4]) != elf.ELFMAG ||
		elf.Class(header.Ident[elf.EI_CLASS]) != elf.ELFCLASS64 || elf.Data(header.Ident[elf.EI_DATA]) != elf.ELFDATA2LSB {
		return nil
	}
	for i := range int64(header.Phnum) {
		offset := int64(header.Phoff) + i*int64(header.Phentsize)
		var segment elf.Prog64
		if !read(offset, &segment) {
			return nil
		}
		if segment.Vaddr == 0 && segment.Filesz == 0 {
			offsets = append(offsets, offset+vaddrOffset)
		}
	}
	return offsets
}

// patched is a file whose bytes at some offsets read as 1.
type patched struct {
	file    io.ReaderAt
	offsets []int64
}

func (p patched) ReadAt(b []byte, start int64) (int, error) {
	n, err := p.file.ReadAt(b, start)
	for _, offset := range p.offsets {
		if i := offset - start; i >= 0 && i < int64(n) {
			b[i] = 1
		}
	}
	return n, err
}
