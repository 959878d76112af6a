package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestLabCommandsSayWhatTheyDoWithoutATerminal(t *testing.T) {
	dir := filepath.Dir(writeTemporary(t, "lab.hcl", ""))
	for name, want := range map[string]string{
		"unplug": "(?s)Cut the power.*Type yes.*The power is off.*imagebuild up",
		"remove": "(?s)Destroy all machines.*Type yes.*The machines are destroyed.*imagebuild up",
	} {
		command := process("lab " + name + " " + dir)
		command.Stdin = strings.NewReader("yes\n")
		if out, err := command.CombinedOutput(); err != nil || !regexp.MustCompile(want).Match(out) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
