package systemd_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var update = flag.Bool("update", false, "rewrite the table of systemd/README.md")

// README.md shows the reasons that TestEveryRemainingExposureHasItsReason compares with systemd's own review.
func TestSandboxDocument(t *testing.T) {
	docstest.Regions{"exposures": exposureTable()}.CheckFile(t, "systemd/README.md", *update)
}

func exposureTable() string {
	var b strings.Builder
	b.WriteString("\n| Unit | Exposure | Limit |\n|---|---|---|\n")
	for _, e := range exposures {
		fmt.Fprintf(&b, "| `%s`%s | %.1f | %.1f |\n", e.unit, lockNote(e), e.known, e.bar)
	}
	// A reason stands once, with the units that it holds for.
	units := map[[2]string][]string{}
	for _, e := range exposures {
		for name, reason := range e.reasons {
			key := [2]string{name, reason}
			units[key] = append(units[key], "`"+strings.TrimSuffix(e.unit, ".service")+"`"+lockNote(e))
		}
	}
	b.WriteString("\n| Setting | Units | Reason |\n|---|---|---|\n")
	for _, key := range slices.SortedFunc(maps.Keys(units), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		of := strings.Join(units[key], ", ")
		of = strings.ReplaceAll(of, "`vault`, `vault` with memory_lock=on", "`vault`")
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", strings.ReplaceAll(key[0], "|", "\\|"), of, strings.ReplaceAll(key[1], "|", "\\|"))
	}
	b.WriteString("\n")
	return b.String()
}

func lockNote(e remaining) string {
	if e.memoryLock == "on" {
		return " with memory_lock=on"
	}
	return ""
}
