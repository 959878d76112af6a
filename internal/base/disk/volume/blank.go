package volume

import (
	"io"
	"slices"
	"strings"
)

// Device is a volume that can be changed.
type Device interface {
	io.ReaderAt
	io.WriterAt
}

// Blank fills files in the root directory of an ISO 9660 volume with zeros. It changes no other byte.
func Blank(device Device, names []string) error {
	v, err := openISO(device)
	if err != nil {
		return err
	}
	directory, err := v.fs.content(v.root, MaxSize)
	if err != nil {
		return err
	}
	entries, err := v.fs.entries(directory)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.directory || !slices.Contains(names, strings.ToLower(e.name)) {
			continue
		}
		content, err := v.fs.content(e, MaxSize)
		if err != nil {
			return err
		}
		clear(content)
		if _, err := device.WriteAt(content, e.start*sector); err != nil {
			return err
		}
	}
	return nil
}
