package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestUpgradeCommandsNameTheirMistakes(t *testing.T) {
	for line, want := range map[string]string{
		"node upgrade --all":                         "name one image",
		"node upgrade out/image":                     "name a node with --node",
		"rollout out/image --in-place --replace-all": "--replace-all replaces machines, so it excludes --in-place",
		"rollout out/image --in-place -- true":       "COMMAND replaces machines",
		"rollout out/image --retry":                  "--retry requires --in-place",

		"rollout out/image --in-place --format json": "pass --dry-run",
	} {
		var out, stderr bytes.Buffer
		if code := run(strings.Fields(line), &out, &stderr); code != exitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: got the exit status %d and %q, want %q", line, code, stderr.String(), want)
		}
	}
}
