package scalinggroup

import (
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestApplyNeverReplacesTheGroup(t *testing.T) {
	s := newScene(t)
	s.useTerraform()
	must.NoError(t, writeFile(s.run.Dir, "failing", nil))
	expectError(t, s.do(), "terraform apply")
	must.NoError(t, os.Remove(s.run.Dir.Path("failing")))
	must.NoError(t, s.do())

	s.edit("first", "second")
	expectError(t, s.do(), "would destroy module.vault.terraform_data.group")

	s.start("a1")
	must.NoError(t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
	must.NoError(t, os.Remove(s.run.Dir.Path("terraform.tfstate")))
	expectError(t, s.do(), "not in Terraform's state")
	if created := s.read("created"); created != "group\n" {
		t.Errorf("Terraform has created %q", created)
	}
}

func TestApplyRefusesWhatHasChangedSinceThePlan(t *testing.T) {
	for want, change := range map[string]func(*scene){
		"could destroy any":    func(s *scene) { s.start("a1", "b1", "c1", "d1") },
		"while up was running": func(s *scene) { s.edit("= 3", "= 5") },
		"another run":          func(s *scene) { s.updateRecord(func(n *record) { n.RootHash = "other" }) },
		"state push":           func(s *scene) { must.NoError(t, writeFile(s.run.Dir, "errored.tfstate", nil)) },
	} {
		s := newScene(t)
		s.useTerraform()
		apply := s.plan().Prepare[0]
		change(s)
		expectError(t, apply.Do(t.Context()), want)
	}
}

// A successor with the same name would be destroyed by a repeated command.
func TestSuccessorIsAnotherMachine(t *testing.T) {
	s := newScene(t)
	s.useTerraform()
	must.NoError(t, s.do())
	s.start("a1", "b1", "c1")
	s.silence()
	s.run.Options = clusterdir.Options{Replace: []string{"a1"}, Timeout: pace}
	must.NoError(t, s.do())
	if got := s.machines(); got != "b1, c1, successor" {
		t.Errorf("the machines are %s", got)
	}
	expectError(t, s.do(), "leave the flag out")
}
