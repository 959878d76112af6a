//go:build slow

package onlab

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestLabOfOneMachineKeepsItsSecret runs the commands of docs/start/lab.md and docs/start/keep.md.
func TestLabOfOneMachineKeepsItsSecret(t *testing.T) {
	w := plugintest.New(t)
	home := t.TempDir()
	bin := t.TempDir()
	for name, program := range map[string]string{"imagebuild": w.Plugin, "hostcheck": w.Hostcheck, "packer": w.Packer} {
		must.NoError(t, exec.Command("cp", program, filepath.Join(bin, name)).Run())
	}
	environment := []string{"HOME=" + home, "PATH=" + bin + ":/usr/bin:/bin", "SERVER=" + os.Getenv("VAULT_BINARY"),
		"STRONGROOM_CACHE=" + must.Get(image.UserCache())}
	run := func(script, want string) {
		t.Helper()
		shell := exec.Command("sh", "-ec", script)
		shell.Dir = home
		shell.Env = environment
		output, err := shell.CombinedOutput()
		t.Logf("$ %s\n%s", script, output)
		if err != nil || !strings.Contains(string(output), want) {
			t.Fatalf("the command has failed, or has not printed %q: %v", want, err)
		}
	}
	const (
		login     = `variables=$(imagebuild login try); eval "$variables"; `
		up        = "imagebuild up try --yes"
		upToDate  = "imagebuild up try --dry-run"
		getSecret = login + "vault kv get -field=password secret/first"
	)
	run(`imagebuild init try --platform lab --nodes 1 --server-binary "$SERVER"`, "imagebuild up try")
	t.Cleanup(func() {
		if t.Failed() {
			run("tail -n 80 try/lab.state/*/console.log || true", "")
		}
		run("imagebuild lab remove try --yes", "")
	})
	run(up, "Rehearse")
	run(login+"vault secrets enable -path=secret kv-v2", "")
	run(upToDate, "")
	run(login+"vault kv put secret/first password=example", "")

	run("imagebuild lab unplug try --yes; "+up, "Switch try-1 on.")
	run(getSecret, "example")

	run("sed -i s/30d/20d/ try/lab.hcl; "+up, "imagebuild node reload")
	run(`sed -i '/parameters = {/a certificate_days = "7"' try/image/image.pkr.hcl; `+up, "--in-place")
	run(getSecret, "example")

	run(login+"imagebuild snapshot take --yes; imagebuild snapshot fetch try", "")
	run("imagebuild lab remove try --yes; "+up+" --restore try/backups", "Restore")
	run(getSecret, "example")
	run(upToDate, "")
}
