package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strings"
)

// subject is what a suite has tested. Results count for an equal one, and some also after editedTests.
type subject struct {
	Commit string `json:"commit"` // empty outside of a Git repository
	// Changes is the digest of what was not committed. It is empty for a clean tree.
	Changes string `json:"changes"`
	Server  string `json:"server"`
}

func currentSubject() (subject, error) {
	s := subject{Server: cmp.Or(os.Getenv("STRONGROOM_TEST_SERVER"), "vault")}
	commit, err := git("rev-parse", "HEAD")
	if err != nil {
		return s, nil // An unpacked archive can be tested too.
	}
	s.Commit = strings.TrimSpace(commit)
	changes, err := git("diff", "--binary", "--no-ext-diff", "HEAD")
	if err != nil {
		return s, err
	}
	untracked, err := git("ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return s, err
	}
	for name := range strings.FieldsFuncSeq(untracked, isNull) {
		content, _ := os.ReadFile(name) // Of a link to a directory, only the name counts.
		changes += fmt.Sprintf("%s %x\n", name, sha256.Sum256(content))
	}
	if changes != "" {
		s.Changes = fmt.Sprintf("%x", sha256.Sum256([]byte(changes)))
	}
	return s, nil
}

// conventions is the only package whose slow tests read or run the tests of other packages, or the developers' manual.
const conventions = "./internal/conventions"

// editedTests returns the packages whose tests must run again for a later commit. It is not ok if anything else differs
// that a test could use, such as a source, a page or a script.
func editedTests(earlier, now subject) (packages []string, ok bool) {
	if earlier.Changes != "" || now.Changes != "" || earlier.Server != now.Server {
		return nil, false
	}
	names, err := git("diff", "-z", "--name-only", "--no-renames", earlier.Commit, now.Commit, "--", ":!docs/development", ":!"+suitesFile)
	if err != nil { // The earlier commit is gone.
		return nil, false
	}
	packages = []string{conventions}
	for name := range strings.FieldsFuncSeq(names, isNull) {
		if !strings.HasSuffix(name, "_test.go") {
			return nil, false
		}
		packages = append(packages, "./"+path.Dir(name))
	}
	return packages, true
}

func isNull(r rune) bool { return r == 0 }

func git(args ...string) (string, error) {
	out, err := exec.Command("git", args...).Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w", args[0], err)
	}
	return string(out), nil
}

func (s subject) revision() string {
	short := fmt.Sprintf("%.8s", cmp.Or(s.Commit, "unknown"))
	if s.Changes != "" {
		return short + " (dirty)"
	}
	return short
}
