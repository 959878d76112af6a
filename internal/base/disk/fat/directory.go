package fat

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode/utf16"
)

// EntrySize is the size of a record in a directory.
const EntrySize = 32

const (
	attrVolume    = 0x08
	attrDirectory = 0x10
	attrLongName  = 0x0f

	deleted     = 0xe5    // as the first byte of a record
	lastPart    = 0x40    // in the first byte of a part of a long name
	maxLongName = 20 * 26 // bytes
)

// Entry is a file or a directory. Its name has not been validated.
type Entry struct {
	Name      string
	Directory bool
	Cluster   uint32 // the first of its chain
	Size      int64
}

// Directory is the content of a directory.
type Directory struct {
	Entries []Entry  // including "." and ".."
	Labels  []string // of the volume; a root directory usually contains one
	Records int      // in use, including deleted files and the parts of long names
}

// ParseDirectory parses the bytes of a directory.
func (l *Layout) ParseDirectory(content []byte) Directory {
	var d Directory
	var long []byte // The parts of a long name precede their file, the last part first.
	var sum byte
	for e := range slices.Chunk(content, EntrySize) {
		if len(e) < EntrySize || e[0] == 0 {
			break
		}
		d.Records++
		switch attributes := e[11]; {
		case e[0] == deleted:
		case attributes&0x3f == attrLongName:
			beginsName := e[0]&lastPart != 0
			continuesName := long != nil && len(long) < maxLongName && e[13] == sum
			if !beginsName && !continuesName {
				break // The long name is damaged, so the file has only its short name.
			}
			if beginsName {
				long = nil
				sum = e[13]
			}
			long = slices.Concat(e[1:11], e[14:26], e[28:32], long)
			continue
		case attributes&(attrLongName|attrDirectory) == attrVolume:
			d.Labels = append(d.Labels, printable(e[:11]))
		case attributes&attrVolume == 0:
			entry := l.parseEntry(e)
			if sum == checksum(e) {
				entry.Name = cmp.Or(longName(long), entry.Name)
			}
			d.Entries = append(d.Entries, entry)
		}
		long = nil
	}
	return d
}

func (l *Layout) parseEntry(e []byte) Entry {
	cluster := uint32(le.Uint16(e[26:]))
	if l.Bits == 32 {
		cluster |= uint32(le.Uint16(e[20:])) << 16
	}
	return Entry{Name: shortName(e), Directory: e[11]&attrDirectory != 0, Cluster: cluster, Size: int64(le.Uint32(e[28:]))}
}

func longName(b []byte) string {
	var units []uint16
	for ; len(b) >= 2 && le.Uint16(b) != 0; b = b[2:] {
		units = append(units, le.Uint16(b))
	}
	return string(utf16.Decode(units))
}

// checksum ties a long name to its short name.
func checksum(e []byte) byte {
	var sum byte
	for _, b := range e[:11] {
		sum = sum>>1 | sum<<7
		sum += b
	}
	return sum
}

func shortName(e []byte) string {
	lower := func(s string, bit byte) string {
		if e[12]&bit != 0 {
			return strings.ToLower(s)
		}
		return s
	}
	name := lower(printable(e[:8]), 0x08)
	if ext := lower(printable(e[8:11]), 0x10); ext != "" {
		name += "." + ext
	}
	return name
}

func printable(b []byte) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '_'
		}
		return r
	}, string(bytes.TrimRight(b, " \x00")))
}
