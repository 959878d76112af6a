package systemd_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A service that can use the network can fail because something outside is away, and nobody can log in to start it again.
func TestServicesThatUseTheNetworkAreTriedAgain(t *testing.T) {
	otherwise := map[string]string{
		"hostcheck-upload.service":    "the outbox asks for it again",
		"strongroom-recovery.service": "the agent starts it again",
		"strongroom-install.service":  "the program repeats the download without a limit",
	}
	seen := 0
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".service" {
			return err
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		has := func(prefix string) bool {
			return slices.ContainsFunc(strings.Split(string(content), "\n"), func(line string) bool { return strings.HasPrefix(line, prefix) })
		}
		if !regexp.MustCompile(`(?m)^After=.*network-online`).Match(content) || otherwise[filepath.Base(path)] != "" {
			return nil
		}
		seen++
		if _, err := os.Stat(strings.TrimSuffix(path, ".service") + ".timer"); err == nil {
			return nil
		}
		// systemd's default limit is five starts in ten seconds, which a pause of five seconds does not reach.
		unlimited := has("StartLimitIntervalSec=0") || has("RestartSec=5") || has("RestartSec=30")
		if !has("Restart=on-failure") && !has("Restart=always") || !unlimited || has("RestartPreventExitStatus=") {
			t.Errorf("%s has no timer, and does not restart without a limit", path)
		}
		return nil
	})
	if err != nil || seen == 0 {
		t.Errorf("%d services, error %v", seen, err)
	}
}
