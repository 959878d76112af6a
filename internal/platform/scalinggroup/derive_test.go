package scalinggroup

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
)

const withdrawn = `{"directory": "prod", "withdrawn": [{"serial": "ab"}]}`

func TestKeysReachTerraformAndHoldersOnlyUntilTheFirstStart(t *testing.T) {
	s := newScene(t)
	s.useTerraform()
	s.edit(`variable "up" {}`, "variable \"up\" {}\noutput \"keys\" { value = [var.up.key_holders, var.up.backup_recipients, var.up.operator_revoked] }")
	put := func(name string, content []byte) { must.NoError(t, writeFile(s.run.Dir, name, content)) }
	applies := func(want string) {
		t.Helper()
		must.NoError(t, s.do())
		if state := s.read("terraform.tfstate"); !strings.Contains(state, want) {
			t.Errorf("%s is missing from %s", want, state)
		}
	}
	must.NoError(t, os.Remove(s.run.Dir.Path("keys/holders/alice.pub")))
	first := platformtest.NewPublicKey()
	put("keys/holders/bob.pub", first)
	applies(s.read(clusterdir.BackupPublicKey))

	s.start("a1", "b1", "c1")
	s.updateRecord(func(n *record) {
		n.Applied.Bootstrap = false
		n.Applied.Holders = ""
	})
	put("keys/holders/bob.pub", platformtest.NewPublicKey())
	if got := summary(s.plan()); got != "" {
		t.Errorf("a holder's new key leads to: %s", got)
	}
	put(clusterdir.GrantsFile, []byte(withdrawn))
	applies(`"ab"`)
	applies(string(first))
}

func TestOldRootIsComparedWithItsKeys(t *testing.T) {
	dir := clusterdir.Directory(surface.Directory(t, "cbeeee6f/directories/aws"))
	s := &scene{t: t, run: &clusterdir.Run{Dir: dir}}
	p := s.open()
	if got := must.Get(derived.Compare(s.run, s.view)); len(got) > 0 {
		t.Errorf("got %v", got)
	}
	next := keys.Recipients{Present: string(platformtest.NewPublicKey()), Retired: p.root.List(recipientsArgument)}
	must.NoError(t, writeFile(dir, clusterdir.BackupPublicKey, next.File()))
	must.NoError(t, writeFile(dir, clusterdir.GrantsFile, []byte(withdrawn)))
	must.NoError(t, writeFile(dir, "keys/holders/bob.pub", platformtest.NewPublicKey()))
	got := must.Get(derived.Compare(s.run, s.view))
	for _, want := range []string{"main.tf:50: the recipients", next.Present, "was retired", "bob has another key"} {
		expectError(t, got.Blocked(), want)
	}
	if !strings.Contains(fmt.Sprint(got.Warnings()), `add ["ab"]`) {
		t.Errorf("the warnings are %q", got.Warnings())
	}
	if must.Get(p.inputs(p.root)) != p.root.inputs("none") {
		t.Error("keys that the root does not use lead to an apply")
	}
}
