// Package bytesize parses the sizes that people write, such as 480GB and 4GiB.
package bytesize

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

var units = map[string]uint64{
	"":   1,
	"KB": 1e3, "MB": 1e6, "GB": 1e9, "TB": 1e12,
	"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40,
}

// Parse parses a number of bytes, or a whole number that is directly followed by a decimal or binary unit.
func Parse(text string) (uint64, error) {
	digits, unit := split(text)
	if digits == "" {
		return 0, fmt.Errorf("invalid size %q: use a number of bytes, or for example 480GB or 1TiB", text)
	}
	factor, known := units[unit]
	if !known {
		return 0, fmt.Errorf("invalid unit %q in %q: use a whole number with KB, MB, GB, TB, KiB, MiB, GiB or TiB", unit, text)
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	overflows := factor > 1 && n > math.MaxInt64/factor
	if err != nil || overflows {
		return 0, fmt.Errorf("size %s is too large", text)
	}
	return n * factor, nil
}

// ParseBinary is [Parse] for memory and partitions, which consist of whole mebibytes. It requires MiB, GiB or TiB,
// because people who write 4GB or 4096 there rarely mean that number of bytes. Spaces may precede the unit.
func ParseBinary(text string) (int64, error) {
	digits, unit := split(text)
	if digits == "" {
		return 0, fmt.Errorf("%q is not a size such as 512MiB, 4GiB or 1TiB", text)
	}
	unit = strings.TrimLeftFunc(unit, unicode.IsSpace)
	if !slices.Contains([]string{"MiB", "GiB", "TiB"}, unit) {
		return 0, fmt.Errorf("%q: unsupported unit: use MiB, GiB or TiB, as in 4GiB", text)
	}
	n, err := Parse(digits + unit)
	return int64(n), err
}

func split(text string) (digits, unit string) {
	unit = strings.TrimLeft(text, "0123456789")
	return strings.TrimSuffix(text, unit), unit
}
