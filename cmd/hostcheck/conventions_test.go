package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestCommandsFollowTheConventions(t *testing.T) {
	changeNothing := []string{"attest", "capture", "explain", "verify", "version"}
	onlyForUnits := []string{
		"attest-service", "audit-room", "audit-upload", "audit-watch", "clock", "data-disk", "data-disk arrange", "install-disk",
		"install-disk carried", "install-disk network", "journal-size", "operator",
		"operator-binding", "rebind", "audit-syslog",
		"operator-archive", "operator-control", "operator-logs", "operator-probe", "operator-stage", "operator-status", "operator-support",
		"outbound", "raft-data", "return", "run", "secrets-key", "seed", "seed-move", "slot", "slot accept", "slot give-up", "slot start",
		"operator-remember", "seal-hold", "self-unseal", "set-time",
	}
	commandtest.Conventions(t, root(), append(changeNothing, onlyForUnits...))
}

func mayAsk(t *testing.T, line string) bool {
	c, flags, err := root().Find(strings.Fields(line))
	must.NoError(t, err)
	must.NoError(t, c.ParseFlags(flags))
	return commandline.NeedsConfirmation(c)
}

func TestUnitsNeverAsk(t *testing.T) {
	call := regexp.MustCompile(`(?m)^Exec(?:Start|Stop|Reload|Condition)\w*=\S*/hostcheck (.*)$`)
	found := 0
	must.NoError(t, filepath.WalkDir("../../systemd", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		for _, m := range call.FindAllStringSubmatch(string(must.Get(os.ReadFile(path))), -1) {
			found++
			if mayAsk(t, m[1]) {
				t.Errorf("%s: hostcheck %s would ask on a console", path, m[1])
			}
		}
		return nil
	}))
	if found < 30 {
		t.Errorf("found only %d calls of hostcheck in the units", found)
	}
	for _, line := range []string{"join", "leave --retire", "snapshot --now"} {
		if !mayAsk(t, line) {
			t.Errorf("hostcheck %s does not ask", line)
		}
	}
}
