package collector

import (
	"strings"
	"testing"
)

func TestTheLimitLeavesAReserve(t *testing.T) {
	for mebibytes, want := range map[uint64]string{
		0:     "",
		960:   "",
		1440:  "GOGC=400 GOMEMLIMIT=928MiB",
		8192:  "GOGC=400 GOMEMLIMIT=6144MiB",
		65536: "GOGC=400 GOMEMLIMIT=49152MiB",
	} {
		if got := strings.Join(Variables(mebibytes<<20), " "); got != want {
			t.Errorf("%d MiB: got %q, want %q", mebibytes, got, want)
		}
	}
}
