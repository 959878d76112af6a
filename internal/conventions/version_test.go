package conventions_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/base/version"
)

func TestVersionFollowsTheChangelogAndTheTags(t *testing.T) {
	tree := t.TempDir()
	env := []string{"TREE=" + tree, "GIT_CEILING_DIRECTORIES=" + filepath.Dir(tree), "GIT_CONFIG_GLOBAL=" + os.DevNull}
	if out, err := run(t, "../..", `install -D -t "$TREE/tools" tools/version`, env...); err != nil {
		t.Fatal(err, out)
	}
	const commit = "git add . && git -c user.name=test -c user.email=test@example.net commit -q --allow-empty -m test"
	for _, step := range []struct{ change, want string }{
		{`printf '# Changelog\n\n## 1.3.0 (unreleased)\n\n## 1.2.3\n' >CHANGELOG.md`, `1\.3\.0-dev`},
		{"git init -q -b main && " + commit, `1\.3\.0-dev\+g[0-9a-f]+`},
		{"echo >>CHANGELOG.md", `1\.3\.0-dev\+g[0-9a-f]+\.dirty`},
		{commit + " && git tag v1.3.0", `1\.3\.0`},
		{commit, `1\.3\.1-dev\+1\.g[0-9a-f]+`},
		{"echo '## 2.0.0 (unreleased)' >CHANGELOG.md && " + commit, `2\.0\.0-dev\+2\.g[0-9a-f]+`},
		{"echo '## Unreleased' >CHANGELOG.md", `(?s:.*has no version.*failed)`},
	} {
		got, err := run(t, tree, step.change+"; tools/version || echo failed", env...)
		if err != nil || !regexp.MustCompile("^"+step.want+"$").MatchString(got) {
			t.Fatalf("after %s: got %q, %v; want %s", step.change, got, err, step.want)
		}
	}
}

// A program that go build or go install has made does not get its version from tools/version.
func TestDevelopmentVersionIsTheChangelogsNewest(t *testing.T) {
	changelog, err := os.ReadFile("../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	newest := regexp.MustCompile(`(?m)^## (\S+)`).FindSubmatch(changelog)
	if newest == nil {
		t.Fatal("CHANGELOG.md has no heading for a release")
	}
	if want := string(newest[1]) + "-dev"; version.Development != want {
		t.Errorf("version.Development is %s: set it to %s", version.Development, want)
	}
}
