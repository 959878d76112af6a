package bytesize

import (
	"math"
	"testing"
)

func TestSizesKeepTheirValues(t *testing.T) {
	const refused = 0
	for text, want := range map[string]struct {
		plain  uint64
		binary int64
	}{
		"4096":                 {4096, refused},
		"18446744073709551615": {math.MaxUint64, refused},
		"18446744073709551616": {refused, refused},
		"2KB":                  {2000, refused},
		"2KiB":                 {2048, refused},
		"3MB":                  {3e6, refused},
		"480GB":                {480e9, refused},
		"1TB":                  {1e12, refused},
		"0512MiB":              {512 << 20, 512 << 20},
		"4GiB":                 {4 << 30, 4 << 30},
		"4 GiB":                {refused, 4 << 30},
		"8388607TiB":           {8388607 << 40, 8388607 << 40},
		"8388608TiB":           {refused, refused},
		"1.5GiB":               {refused, refused},
		"-1GiB":                {refused, refused},
		"4gib":                 {refused, refused},
		"GiB":                  {refused, refused},
		"":                     {refused, refused},
	} {
		if got, err := Parse(text); got != want.plain || (err != nil) != (want.plain == refused) {
			t.Errorf("Parse(%q) = %d, %v; want %d", text, got, err, want.plain)
		}
		if got, err := ParseBinary(text); got != want.binary || (err != nil) != (want.binary == refused) {
			t.Errorf("ParseBinary(%q) = %d, %v; want %d", text, got, err, want.binary)
		}
	}
}
