package collector

import (
	"strings"
	"testing"
)

func TestTheLimitLeavesAReserve(t *testing.T) {
	for mebibytes, want := range map[uint64]string{
		0:     "",
		960:   "",
		1440:  "GOGC=400 GOMEMLIMIT=792MiB",
		8192:  "GOGC=400 GOMEMLIMIT=4505MiB",
		65536: "GOGC=400 GOMEMLIMIT=36044MiB",
	} {
		if got := strings.Join(Variables(mebibytes<<20), " "); got != want {
			t.Errorf("%d MiB: got %q, want %q", mebibytes, got, want)
		}
	}
}
