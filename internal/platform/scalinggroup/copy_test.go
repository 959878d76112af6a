package scalinggroup

import (
	"errors"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/modules"
)

func TestRestoreInAnotherAccountIsACopyUnlessTheMachinesAreNamed(t *testing.T) {
	s := newScene(t)
	s.edit("node_count", "existing_key = { arn = \"key\" }\nnode_count")
	must.NoError(t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) {
		r.ClusterID = "id"
		r.Location.Names = map[string]string{"10.1.0.1": "a1", "10.1.0.2": "b1"}
	}))
	s.run.Options = clusterdir.Options{Restore: "archive", Replace: []string{"a1"}}
	expectError(t, s.plan().Blocked, "add --replace-machine b1")
	s.run.Options.Replace = []string{"a1", "b1"}
	if work := s.plan(); len(work.Copy) > 0 || !strings.Contains(summary(work), "for the restore") {
		t.Errorf("the real restore is %+v", work)
	}

	s.run.Options.Replace = nil
	work := s.plan()
	if len(work.Copy) != 1 || summary(work) != "" {
		t.Fatalf("the practice is %+v", work)
	}
	must.NoError(t, work.Copy[0].Do(t.Context()))
	if got := summary(s.plan()); !strings.Contains(got, "for the restore") {
		t.Errorf("the plan of the copy is %s", got)
	}
}

func TestModulesAreIsolatedOnlyForACopy(t *testing.T) {
	s := newScene(t)
	dir := s.run.Dir
	inputs := func() string { return must.Get(s.open().inputs(s.open().root)) }
	ofOriginal := inputs()
	override := modulesDir + "/aws/copy_override.tf"
	must.NoError(t, dir.BecomeCopy())
	must.NoError(t, unpack(dir, "aws"))
	if !strings.Contains(s.read(override), "egress = []") || inputs() == ofOriginal {
		t.Errorf("the copy has the original's inputs, or the override %s", s.read(override))
	}
	must.NoError(t, os.RemoveAll(dir.Path(clusterdir.CopyDir)))
	must.NoError(t, unpack(dir, "aws"))
	if _, err := os.Stat(dir.Path(override)); !errors.Is(err, fs.ErrNotExist) || inputs() != ofOriginal {
		t.Errorf("the real cluster stays isolated: %v", err)
	}
	for _, name := range must.Get(fs.Glob(modules.Files, "*/main.tf")) {
		callsNodeConfig := regexp.MustCompile(`(?m)^module "node_config"`).Match(must.Get(modules.Files.ReadFile(name)))
		if !callsNodeConfig && name != "node-config/main.tf" {
			t.Errorf("the override finds nothing in %s", name)
		}
	}
}
