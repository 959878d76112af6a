package worktree

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const repository = `git init -q --bare -b main origin; git init -q -b main infra; cd infra
mkdir -p prod/keys prod/lab.state; echo first >prod/keys/seed.key.age; touch prod/up.state prod/lab.state/disk
echo /lab.state/ >prod/.gitignore
git add .; git commit -qm first; git remote add origin ../origin; git push -qu origin main; cd prod
`

// prepare runs a script in the directory of a cluster that has just been pushed.
func prepare(t *testing.T, script string) clusterdir.Directory {
	root := t.TempDir()
	must.NoError(t, os.WriteFile(root+"/config", []byte("[user]\nname = a\nemail = a@example.net\n[maintenance]\nauto = false\n"), 0o600))
	t.Setenv("GIT_CONFIG_GLOBAL", root+"/config")
	shell(t, hints.Quote("cd", root), repository, script)
	return clusterdir.Directory(root + "/infra/prod")
}

func shell(t *testing.T, lines ...string) {
	t.Helper()
	if out, err := exec.Command("sh", "-ec", strings.Join(lines, "\n")).CombinedOutput(); err != nil {
		t.Fatalf("%q: %v: %s", lines, err, out)
	}
}

func TestCommandsMakeAFreshCloneComplete(t *testing.T) {
	const commit = "echo 2 >up.state; git commit -qam second; "
	for name, c := range map[string]struct{ script, want string }{
		"pushed":             {"touch notes.txt ../other.hcl", ""},
		"outside git":        {"rm -rf ../.git", ""},
		"in another project": {"git rm -qr --cached .; git commit -qm gone", ""},
		"no upstream":        {commit + "git remote remove origin", ""},
		"no commit yet":      {"rm -rf ../.git; git init -q", "keys/seed.key.age, up.state."},
		"edited":             {"echo 2 >up.state", "to up.state."},
		"new share":          {"mkdir keys/shares; touch keys/shares/bob.json", "to keys/shares/bob.json."},
		"ignored key":        {"echo '*.age' >../.gitignore; touch keys/bmc.age", "--force keys/bmc.age"},
		"not pushed":         {commit, "Push"},
		"new branch":         {"git checkout -qb topic; " + commit, "--set-upstream origin"},
		"detached":           {"git checkout -q --detach", ""},
		"detached and ahead": {"git checkout -q --detach; " + commit, "refs/heads/cluster-"},
		"diverged":           {commit + "git push -q; git reset -q --hard HEAD^; touch rack.hcl", "pull"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := prepare(t, c.script)
			tasks := Tasks(t.Context(), dir)
			if !strings.Contains(fmt.Sprint(tasks), c.want) || (c.want == "") != (len(tasks) == 0) {
				t.Fatalf("got %v, want %q", tasks, c.want)
			}
			for _, task := range tasks {
				shell(t, task.Commands...)
			}
			if left := Tasks(t.Context(), dir); len(left) > 0 {
				t.Errorf("after %v, there is still %v", tasks, left)
			}
		})
	}
}

func TestMissingGitDoesNotPass(t *testing.T) {
	dir := prepare(t, "")
	t.Setenv("PATH", t.TempDir())
	if len(Tasks(t.Context(), dir)) == 0 {
		t.Error("there is no task")
	}
}

func TestRestoreBringsAKeyBack(t *testing.T) {
	for _, script := range []string{"rm keys/*", "rm keys/*; git commit -qam lost", "echo x >keys/seed.key.age; git commit -qam damaged"} {
		dir := prepare(t, script)
		shell(t, Restore(t.Context(), dir, clusterdir.SeedKey)...)
		if content, err := os.ReadFile(dir.Path(clusterdir.SeedKey)); string(content) != "first\n" {
			t.Errorf("after %s: got %q, %v", script, content, err)
		}
	}
}

func TestCopyForTestsIsNeverToldToCommit(t *testing.T) {
	dir := prepare(t, "rm up.state")
	must.NoError(t, dir.BecomeCopy())
	for _, tasks := range [][]clusterdir.Task{Tasks(t.Context(), dir), FreshClone(t.Context(), dir).Tasks} {
		if len(tasks) != 1 || len(tasks[0].Commands) > 0 || !strings.Contains(tasks[0].Text, "COPY") {
			t.Errorf("the tasks are %v", tasks)
		}
	}
}
