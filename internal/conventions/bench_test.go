package conventions_test

import (
	"strings"
	"testing"
)

func TestMakeBenchAcceptsOnlyPatternsThatSelectABenchmark(t *testing.T) {
	const check = `make bench-pattern BENCH="$PATTERN"`
	for _, pattern := range []string{".", "Bake", "Hardening$|Drift", "Bake/part"} {
		if out, err := run(t, "../..", check, "MAKEFLAGS=", "PATTERN="+pattern); err != nil {
			t.Errorf("%q is refused: %v: %s", pattern, err, out)
		}
	}
	for _, pattern := range []string{"", "Baek", "Bake("} {
		out, err := run(t, "../..", check, "MAKEFLAGS=", "PATTERN="+pattern)
		if err == nil || !strings.Contains(out, " BenchmarkDrift ") {
			t.Errorf("%q is not refused with the list of benchmarks: %v: %s", pattern, err, out)
		}
	}
}
