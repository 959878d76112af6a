package twoyears

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

const gitConfig = `[user]
name = %[1]s
email = %[1]s@example.net
[init]
defaultBranch = main
templateDir =
[core]
compression = 0
[maintenance]
auto = false
[receive]
autogc = false
`

func (c *computer) git(arguments ...string) (string, error) {
	process := exec.Command("git", arguments...)
	process.Dir = c.home
	process.Env = []string{"HOME=" + c.home, "PATH=/usr/bin:/bin"}
	output, err := process.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", process, err, output)
	}
	return strings.TrimSpace(string(output)), nil
}

// git runs a command in a clone, which must succeed.
func (s *story) git(c *computer, arguments ...string) string {
	s.t.Helper()
	output, err := c.git(append([]string{"-C", "prod"}, arguments...)...)
	must.NoError(s.t, err)
	return output
}

func (s *story) origin() string { return filepath.Join(s.dir, "origin") }

func (s *story) createRepository(c *computer) {
	s.git(c, "init", "--bare", s.origin())
	s.git(c, "init")
	s.git(c, "remote", "add", "origin", s.origin())
	s.commit(c)
	s.git(c, "push", "--set-upstream", "origin", "main")
}

func (s *story) clone(c *computer) {
	must.Get(c.git("clone", "--shared", s.origin(), "prod"))
	s.attach(c)
}

func (c *computer) head() string { return strings.TrimSpace(c.read("prod/.git/refs/heads/main")) }

func (s *story) isAtOrigin(c *computer) bool {
	return c.head() == strings.TrimSpace(string(must.Get(os.ReadFile(s.origin()+"/refs/heads/main"))))
}

func (s *story) commit(c *computer) {
	if s.git(c, "add", "--all", "--verbose") != "" || s.git(c, "diff", "--cached", "--name-only") != "" {
		s.git(c, "commit", "--allow-empty", "--message", "Update the cluster")
	}
}

// pull fails if a holder's commands have changed the clone.
func (s *story) pull(c *computer) {
	from := func(branch string) {
		s.git(c, "pull", "--no-rebase", "--no-edit", "--strategy-option=theirs", "origin", branch)
	}
	if s.branch != "" {
		from(s.branch)
	}
	if !s.isAtOrigin(c) {
		from("main")
	}
}

func (s *story) publish(c *computer) {
	s.commit(c)
	if s.branch != "" || !s.isAtOrigin(c) {
		s.git(c, "push")
	}
}

// leaveBranch merges it, unless the admin has done so.
func (s *story) leaveBranch() {
	if s.branch == "" {
		return
	}
	c := s.onDuty.computer
	s.git(c, "switch", "main")
	s.git(c, "merge", s.branch)
	s.branch = ""
	s.publish(c)
}
