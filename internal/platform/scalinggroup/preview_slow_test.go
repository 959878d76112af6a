//go:build slow

package scalinggroup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// checkFirstStart checks the root that init writes, with further arguments. It returns what the check has said too.
func checkFirstStart(t *testing.T, sampleFile, arguments string, changes ...func(*scene)) (string, error) {
	s := newScene(t)
	for _, change := range changes {
		change(s)
	}
	cloud := s.cloud()
	cloud.CheckCluster = cloud.CheckHolder
	cloud.Template = `{{define "backend"}}{{end}}{{define "provider"}}{{end}}{{define "arguments"}}` + arguments + `{{end}}`
	draft := must.Get(cloud.Draft(clusterdir.Settings{Cluster: "prod", Hostname: "vault.example.net", Nodes: 3,
		Answers: map[string][]string{"operators": {"10.8.0.0/24"}}}))
	must.NoError(t, writeFile(s.run.Dir, RootFile, draft.Files[RootFile]))
	must.NoError(t, unpack(s.run.Dir, cloud.Name()))
	p, said := s.listen()
	p.cloud.Sample = string(must.Get(os.ReadFile(sampleFile)))
	p.terraform.program = tooltest.Path(t, "terraform")
	err := p.checkFirstNodeConfig(t.Context())
	return said.String(), err
}

func TestNodeConfigIsCheckedBeforeTheFirstApply(t *testing.T) {
	samples := must.Get(filepath.Glob("../*/sample.tfvars"))
	for _, sample := range samples {
		if said, err := checkFirstStart(t, sample, `extra_config = "server { ui = true }"`); err != nil || said != "" {
			t.Errorf("%s: got %q and %v", sample, said, err)
		}
	}
	_, err := checkFirstStart(t, samples[0], `extra_config = "server { raw_storage_endpoint = true }"`)
	expectError(t, err, "raw_storage_endpoint")
	_, err = checkFirstStart(t, samples[0], `data_disk_size = 100`)
	expectError(t, err, "disk_size must be below 32")
	said, err := checkFirstStart(t, samples[0], `extra_config = file("extra.hcl")`)
	if err != nil || !strings.Contains(said, "not checked: node.hcl") {
		t.Errorf("got %q and %v", said, err)
	}
}
