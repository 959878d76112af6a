// Package datadisk finds the disk for the data of a netbooted node, or for its installation, and checks that it may be modified. On every
// immutable node it also matches the definitions of systemd-repart to the partitions that exist. It only reads disks; systemd-repart creates and
// enlarges the partitions.
package datadisk

import (
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/bytesize"
)

// Argument is the kernel argument with the selector. It is part of the signed unified kernel image.
const Argument = "strongroom.data_disk"

// Selector selects a disk.
type Selector struct {
	id       string // link below /dev/disk/by-id
	label    string // name of a partition of the disk
	min, max uint64 // bytes, both included
}

// validName reports whether a name consists of letters, digits and marks, and begins with none of the marks. It uses no regular expression, because
// the agent would compile it at every start.
func validName(s, marks string, maxLength int) bool {
	for i := range len(s) {
		c := s[i]
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		if !letter && (i == 0 || strings.IndexByte(marks, c) < 0) {
			return false
		}
	}
	return s != "" && len(s) <= maxLength
}

// ParseSelector parses "id:NAME" (a link in /dev/disk/by-id), "label:NAME" (of a partition on the disk) or "size:FROM-TO", as in
// "size:900GB-1TB".
func ParseSelector(text string) (Selector, error) {
	kind, value, _ := strings.Cut(text, ":")
	switch kind {
	case "id":
		if !validName(value, "._:+-", 255) {
			return Selector{}, fmt.Errorf("invalid disk id %q", value)
		}
		return Selector{id: value}, nil
	case "label":
		if !validName(value, "._-", 36) {
			return Selector{}, fmt.Errorf("invalid partition name %q", value)
		}
		return Selector{label: value}, nil
	case "size":
		from, to, both := strings.Cut(value, "-")
		low, err := bytesize.Parse(from)
		if err != nil {
			return Selector{}, err
		}
		high := low
		if both {
			if high, err = bytesize.Parse(to); err != nil {
				return Selector{}, err
			}
		}
		if low == 0 || high < low {
			return Selector{}, fmt.Errorf("invalid size range %q", value)
		}
		return Selector{min: low, max: high}, nil
	}
	return Selector{}, errors.New(`invalid disk selector: use "id:NAME" (see /dev/disk/by-id), "size:900GB-1TB", or "label:NAME" of a partition`)
}

// String returns the selector in the form that ParseSelector accepts.
func (s Selector) String() string {
	switch {
	case s.id != "":
		return "id:" + s.id
	case s.label != "":
		return "label:" + s.label
	case s.min == s.max:
		return fmt.Sprintf("size:%d", s.min)
	}
	return fmt.Sprintf("size:%d-%d", s.min, s.max)
}

func (s Selector) matches(d disk) bool {
	switch {
	case s.id != "":
		return d.hasID(s.id)
	case s.label != "":
		return d.hasPartition(s.label)
	}
	return s.min <= d.size && d.size <= s.max
}
