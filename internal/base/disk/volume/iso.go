package volume

import (
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"unicode/utf16"
)

// The layout of ISO 9660 is defined in ECMA-119.
const (
	sector          = 2048
	firstDescriptor = 16
	maxDescriptors  = 16

	primary       = 1
	supplementary = 2
	terminator    = 255

	isoMagic     = "CD001"
	rootRecordAt = 156
	recordHeader = 33 // the bytes of a directory record before its name

	flagDirectory   = 0x02
	flagAssociated  = 0x04 // a resource fork of macOS
	flagMultiExtent = 0x80
)

// iso takes long names from Joliet if the volume has it, and otherwise from Rock Ridge.
type iso struct {
	r      io.ReaderAt
	joliet bool
}

func openISO(r io.ReaderAt) (*Volume, error) {
	fs := &iso{r: r}
	var v *Volume
	var jolietRoot entry
	for i := range int64(maxDescriptors) {
		d, err := header(r, (firstDescriptor+i)*sector, sector)
		if err != nil && v == nil {
			return nil, err
		}
		if err != nil || string(d[1:6]) != isoMagic || d[0] == terminator {
			break
		}
		switch escape := string(d[88:91]); {
		case d[0] == primary && v == nil && le.Uint16(d[128:]) == sector:
			v = &Volume{Label: label(d[40:72]), root: extent(d[rootRecordAt:]), fs: fs}
		case d[0] == supplementary && (escape == "%/@" || escape == "%/C" || escape == "%/E"):
			fs.joliet, jolietRoot = true, extent(d[rootRecordAt:])
		}
	}
	if v == nil {
		return nil, ErrFormat
	}
	if fs.joliet {
		v.root = jolietRoot
	}
	v.root.directory = true
	return v, nil
}

// extent returns the place of a directory record's content, which follows its extended attributes.
func extent(record []byte) entry {
	return entry{
		directory: record[25]&flagDirectory != 0,
		start:     int64(le.Uint32(record[2:])) + int64(record[1]),
		size:      int64(le.Uint32(record[10:])),
	}
}

func (fs *iso) content(e entry, limit int64) ([]byte, error) {
	if e.size > limit {
		return nil, ErrTooLarge
	}
	return readAt(fs.r, e.start*sector, e.size)
}

func (fs *iso) entries(directory []byte) (list []entry, err error) {
	for at := 0; at < len(directory); {
		size := int(directory[at])
		if size == 0 { // A record does not cross the end of a sector.
			at += sector - at%sector
			continue
		}
		if size <= recordHeader || at+size > len(directory) || recordHeader+int(directory[at+32]) > size {
			return nil, errors.New("the directory is damaged")
		}
		record := directory[at : at+size]
		at += size
		end := recordHeader + int(record[32])
		name := record[recordHeader:end]
		if len(name) == 1 && name[0] <= 1 || record[25]&flagAssociated != 0 { // 0 is "." and 1 is "..".
			continue
		}
		if record[25]&flagMultiExtent != 0 {
			return nil, ErrTooLarge
		}
		e := extent(record)
		if fs.joliet {
			e.name = withoutVersion(fromUTF16(name, binary.BigEndian))
		} else if e.name = rockRidgeName(record[min(end+end%2, size):]); e.name == "" {
			e.name = withoutVersion(string(name))
		}
		list = append(list, e)
	}
	return list, nil
}

func withoutVersion(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, ";1"), ".")
}

// rockRidgeName joins the NM fields of a record. It does not follow continuation areas, which only names of more than
// about a hundred bytes need.
func rockRidgeName(fields []byte) (name string) {
	for len(fields) >= 4 && fields[2] >= 4 && int(fields[2]) <= len(fields) {
		field := fields[:fields[2]]
		if string(field[:2]) == "NM" && len(field) > 5 {
			name += string(field[5:])
		}
		fields = fields[len(field):]
	}
	return name
}

// fromUTF16 decodes up to the first NUL.
func fromUTF16(b []byte, order binary.ByteOrder) string {
	var units []uint16
	for ; len(b) >= 2 && order.Uint16(b) != 0; b = b[2:] {
		units = append(units, order.Uint16(b))
	}
	return string(utf16.Decode(units))
}
