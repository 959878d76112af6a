package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func emptyLabDirectory(t *testing.T) clusterdir.Directory {
	dir := clusterdir.Directory(filepath.Dir(writeTemporary(t, "lab.hcl", "")))
	must.NoError(t, os.Mkdir(dir.Path(clusterdir.KeysDir), 0o700))
	must.NoError(t, os.WriteFile(dir.Path(clusterdir.BackupKey), nil, 0o600))
	return dir
}

func TestLabCommandsSayWhatTheyDoWithoutATerminal(t *testing.T) {
	dir := string(emptyLabDirectory(t))
	for name, want := range map[string]string{
		"kill":   "(?s)Cut the power.*The power is off.*imagebuild up",
		"remove": "(?s)Destroy all machines.*The machines are destroyed.*imagebuild up",
	} {
		command := process("lab " + name + " --yes " + dir)
		if out, err := command.CombinedOutput(); err != nil || !regexp.MustCompile(want).Match(out) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}

func TestLabCommandsChooseTheirLab(t *testing.T) {
	dir := emptyLabDirectory(t)
	t.Chdir(string(dir))
	states := t.TempDir()
	t.Setenv("XDG_STATE_HOME", states)
	expect := func(line string, wantCode int, want string) {
		t.Helper()
		if code, out, stderr := cli(strings.Split("lab "+line, " ")...); code != wantCode || !strings.Contains(out+stderr, want) {
			t.Errorf("%s: exit status %d, %q, %q, want %q", line, code, out, stderr, want)
		}
	}
	expect("status", exitOK, "The lab is off")
	expect("status --format json", exitOK, `"nodes": []`)
	expect("heal --yes", exitFailure, "is off")
	expect("log . try-9", exitFailure, `no node "try-9"`)
	expect("kill . ", exitFailure, "the name of the node is empty")
	expect("status . --state elsewhere", exitUsage, "--state does not apply")
	expect("status --state elsewhere", exitFailure, "no lab is up")
	expect("remove .", exitFailure, "pass --yes")
	expect("remove . --yes", exitOK, "The machines are destroyed")

	state := filepath.Join(states, "strongroom", "lab")
	ofImage := clusterdir.Directory(filepath.Join(state, "image-lab"))
	must.NoError(t, os.CopyFS(string(ofImage), fstest.MapFS{"lab.hcl": {}, bake.GivenFile: {}, clusterdir.BackupKey: {}}))
	expect("remove --dry-run", exitUsage, "there are two labs")
	expect("status", exitOK, "run: "+ofImage.Command("up"))
	expect("status .", exitOK, "run: imagebuild up .")
	expect("remove --yes "+string(ofImage), exitOK, "restore a backup")
	expect("remove --yes --state "+state, exitOK, "The directory is deleted")
	expect("status --state "+state, exitFailure, "no lab is up in "+state)
}
