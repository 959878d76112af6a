package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestFailedInstallationLeavesThePrefixAsItWas(t *testing.T) {
	bin := t.TempDir()
	for program, script := range map[string]string{"hostcheck": "true", "imagebuild": "true", "go": "echo no module proxy; exit 1"} {
		must.NoError(t, os.WriteFile(filepath.Join(bin, program), []byte("#!/bin/sh\n"+script), 0o755))
	}
	prefix := t.TempDir()
	install := exec.Command("../../tools/install", "hostcheck", "imagebuild")
	install.Env = append(os.Environ(), "BIN="+bin, "PREFIX="+prefix, "PATH="+bin+":"+os.Getenv("PATH"))

	printed, err := install.CombinedOutput()
	if err == nil || !strings.Contains(string(printed), "no module proxy") {
		t.Fatalf("got %v: %s", err, printed)
	}
	if left := must.Get(os.ReadDir(prefix)); len(left) > 0 {
		t.Errorf("the prefix contains %v", left)
	}
}
