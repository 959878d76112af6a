package main

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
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
