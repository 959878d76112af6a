package worktree

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	pushAll = "git add --all ..; git commit -qm more; git push -q; "
	// byColleague changes the remote without this copy's knowledge.
	byColleague = "git clone -q ../../origin ../../other; (cd ../../other; echo other >prod/up.state; git commit -qam other; git push -q); "
)

func freshClone(t *testing.T, dir clusterdir.Directory) *Clone {
	c := FreshClone(t.Context(), dir)
	t.Cleanup(c.Remove)
	return c
}

func TestFreshCloneHasTheDefaultBranchAndTheCommandsCompleteIt(t *testing.T) {
	const commit = "echo 2 >up.state; git commit -qam second; "
	for name, c := range map[string]struct{ script, want string }{
		"pushed":          {"", ""},
		"edited":          {"echo 2 >up.state", "to up.state."},
		"not pushed":      {commit, "Push"},
		"unmerged branch": {"git checkout -qb topic; " + commit + "git push -qu origin HEAD", "not merged into the branch main"},
		"squashed branch": {"git checkout -qb topic; " + commit + "git push -q origin $(git commit-tree -p main -m squash HEAD^{tree}):main", ""},
		"force push":      {commit + "git push -q; git -C ../../origin update-ref refs/heads/main main^", "force push"},
		"not fetched":     {byColleague, "Pull"},
		"empty remote":    {"rm -rf ../../origin; git init -q --bare -b main ../../origin", "is empty"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := prepare(t, c.script)
			clone := freshClone(t, dir)
			if shown := fmt.Sprint(clone.Lack, clone.Tasks); !strings.Contains(shown, c.want) || (c.want == "") != (clone.Lack == "") {
				t.Fatalf("got %s, want %q", shown, c.want)
			}
			for _, task := range clone.Tasks {
				shell(t, task.Commands...)
			}
			after := freshClone(t, dir)
			there, _ := os.ReadFile(after.Dir.Path(clusterdir.RecordFile))
			if here := must.Get(os.ReadFile(dir.Path(clusterdir.RecordFile))); after.Lack != "" || string(there) != string(here) {
				t.Errorf("after %v, the clone has %q: %s", clone.Tasks, there, after.Lack)
			}
		})
	}
}

func TestFreshCloneSaysWhyThereIsNone(t *testing.T) {
	for script, want := range map[string]string{
		"rm -rf ../.git":           "is not in git",
		"git remote remove origin": "no git remote",
		"mv ../../origin .; git remote set-url origin $PWD/origin": "no git remote outside itself",
		"git -C ../../origin symbolic-ref HEAD refs/heads/master":  "has no default branch",
		"rm -rf ../../origin": "cannot be asked",
		// This SSH would ask on the terminal, if it had one.
		`git remote set-url origin ssh://git.invalid/x; git config core.sshCommand 'read x </dev/tty; false'`: "types no password",
	} {
		clone := freshClone(t, prepare(t, script))
		if shown := fmt.Sprint(clone.Lack, clone.Tasks); clone.Dir != "" || !strings.Contains(shown, want) {
			t.Errorf("after %s: got %s, want %q", script, shown, want)
		}
	}
}

func TestSilentRemoteIsGivenUp(t *testing.T) {
	dir := prepare(t, "git remote set-url origin ssh://git.invalid/x; git config core.sshCommand 'sleep 600; false'")
	if _, err := (tree{dir: dir}).gitAtRemote(t.Context(), askTime/100, "ls-remote"); !strings.Contains(fmt.Sprint(err), "has not answered") {
		t.Errorf("got %v", err)
	}
}

func TestFreshCloneLeavesTheRepositoryAsItIs(t *testing.T) {
	dir := prepare(t, byColleague)
	list := func() string {
		return string(must.Get(exec.Command("find", dir.Path(".."), "-printf", `%p %s\n`).Output()))
	}
	before := list()
	clone := freshClone(t, dir)
	if got := string(must.Get(os.ReadFile(clone.Dir.Path(clusterdir.RecordFile)))); got != "other\n" || list() != before {
		t.Errorf("the clone has %q, and the files were:\n%s\nand are:\n%s", got, before, list())
	}
}

func TestFreshCloneContainsNoFileOfThisComputer(t *testing.T) {
	dir := prepare(t, `mkdir ../common ../unrelated ../../shared; echo ca >../common/ca.pem; echo 1 >../common/linked; touch ../unrelated/file ../../own
		echo 'ca = "../common/ca.pem"' >rack.hcl; ln -s ../common/linked inside; ln -s ../../own outside; ln -s "$PWD/../../own" absolute
		ln -s "$PWD/../../shared" backups; head -c 5000000 /dev/zero >plugin; `+pushAll)
	clone := freshClone(t, dir)
	for name, want := range map[string]bool{
		clusterdir.SeedKey: true, "../common/ca.pem": true, "inside": true, "backups": true, "plugin": true,
		"../unrelated/file": false, "outside": false, "absolute": false, "lab.state/disk": false,
	} {
		if _, err := os.Stat(clone.Dir.Path(name)); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
