package hardening_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Whoever changes the remembered shares locks the data directory. AppArmor requires both w and k for an exclusive lock,
// and "directory/**" does not match the directory itself.
func TestProfilesThatWriteAmongTheDataMayLockItsDirectory(t *testing.T) {
	start := regexp.MustCompile(`(?m)^ +profile `)
	writes := regexp.MustCompile(`(?m)^ +\$\{server\.data\}/\S+ r?w`)
	seen := 0
	for _, file := range must.Get(filepath.Glob("*.yaml")) {
		for _, profile := range start.Split(string(must.Get(os.ReadFile(file))), -1)[1:] {
			name, _, _ := strings.Cut(profile, " ")
			if !strings.HasPrefix(name, "hostcheck") || !writes.MatchString(profile) {
				continue
			}
			seen++
			if !strings.Contains(profile, " ${server.data}/ rwk,") {
				t.Errorf("%s: the profile %s lacks the rule ${server.data}/ rwk", file, name)
			}
		}
	}
	if seen < 2 {
		t.Errorf("found only %d such profiles", seen)
	}
}
