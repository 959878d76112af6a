package bake

import (
	"strings"
	"testing"
)

const packerPrints = `cat <<'END'
1,,ui,say,Warning: a notice\n\nwith its reason
1,,ui,say,==> image.node: Making the disk%!(PACKER_COMMA) slowly...
1,,ui,error,==> image.node: not enough memory
1,,ui,say,==> image.node: FAIL a.control\n==> image.node: verdict PASS at stage image
1,,ui,say,==> image.node: vulnerable: 1 fixed by a new bake
1,image.node,artifact-count,1
END
printf 'last words' >&2
`

func TestBakeShowsOnlyPackersWarnings(t *testing.T) {
	b := newBench(t)
	t.Setenv("DURING_BAKE", packerPrints)
	b.up()
	for _, warning := range []string{"a notice\n\nwith its reason", "not enough memory", "FAIL a.control", "vulnerable: 1", "last words"} {
		wantText(t, b.said.String(), warning)
		wantText(t, b.read(logFile), warning)
	}
	wantText(t, b.read(logFile), "\n==> image.node: Making the disk, slowly...\n")
	wantEqual(t, "whether a step is shown", strings.Contains(b.said.String(), "Making the disk"), false)
	wantEqual(t, "whether a record is logged", strings.Contains(b.read(logFile), "artifact-count"), false)
}

func TestFailedBakeShowsAllOfPackersOutput(t *testing.T) {
	b := newBench(t)
	t.Setenv("DURING_BAKE", packerPrints+"exit 1")
	wantText(t, b.try(), "exit status 1")
	wantText(t, b.said.String(), "Making the disk")
	wantText(t, b.said.String(), b.read(logFile))
}
