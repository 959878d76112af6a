package main

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/auditsearch"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestAuditRefusesAQueryThatWouldSilentlyFindNothing(t *testing.T) {
	empty := t.TempDir()
	key := writeTemporary(t, "key", must.Get(agekey.Generate()).String())
	for flags, want := range map[string]string{
		"--since=monday":                  `--since: "monday" is not a time`,
		"--until=":                        `--until: "" is not a time`,
		"--since=today --until=yesterday": "is not after --since",
		"--operation=get":                 `"get" is not one of read,`,
		"--person=":                       "--person is empty",
		"--operation=":                    "--operation is empty",
		"":                                "--identity",
		"--identity=" + key:               "contains no audit log",
	} {
		code, _, stderr := cli(append([]string{"audit", empty}, strings.Fields(flags)...)...)
		if code == exitOK || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit status %d, %q, want %q", flags, code, stderr, want)
		}
	}
}

func TestAuditSaysWhereTheLogOfAnUnreachableNodeEnds(t *testing.T) {
	last := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	heads := []audittrail.Piece{{Node: "prod-1", Last: last}, {Node: "prod-1", Last: last.Add(-time.Hour)}, {Node: "prod-2", Last: last.Add(time.Hour)}}
	for until, want := range map[time.Time]string{
		{}:                     "imagebuild: warning: prod-1 cannot be asked, so its entries after 2026-03-01T12:00:00Z are absent: timeout\n",
		last.Add(-time.Minute): "",
	} {
		var stderr strings.Builder
		c := newAuditCommand()
		c.SetErr(&stderr)
		f := auditFlags{query: auditsearch.Query{Until: until}, unasked: []auditfetch.Unasked{{Node: "prod-1", Reason: "timeout"}}}
		f.warnOfUnasked(c, heads)
		if stderr.String() != want {
			t.Errorf("until %s: %q", until, &stderr)
		}
	}
}
