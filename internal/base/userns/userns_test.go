package userns

import "testing"

// The packages image and container test Start.

func TestSubordinateIDsAreTheFirstRangeThatIsLargeEnough(t *testing.T) {
	for content, want := range map[string]int{
		"alice:100000:65536\n":                    100000,
		"1000:100000:65536\n":                     100000,
		"bob:100000:65536\nalice:165536:65536":    165536,
		"alice:100000:1000\nalice:200000:65536\n": 200000,
		"bob:100000:65536\n":                      0,
		"alice:100000\n":                          0,
		"":                                        0,
	} {
		if got, _ := subordinateIDs(content, "alice", "1000"); got != want {
			t.Errorf("%q: %d, want %d", content, got, want)
		}
	}
}
