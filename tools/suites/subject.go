package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// subject is what a suite has tested. Results count only for an equal one.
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
	for name := range strings.FieldsFuncSeq(untracked, func(r rune) bool { return r == 0 }) {
		content, _ := os.ReadFile(name) // Of a link to a directory, only the name counts.
		changes += fmt.Sprintf("%s %x\n", name, sha256.Sum256(content))
	}
	if changes != "" {
		s.Changes = fmt.Sprintf("%x", sha256.Sum256([]byte(changes)))
	}
	return s, nil
}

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
