package main

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldDirectoriesOpen(t *testing.T) {
	release := surface.Directory(t, "cbeeee6f")
	alice := holder.NewIdentity(filepath.Join(release, "alice.key"), nil)
	for _, platform := range []string{"aws", "lab", "rack", "vm"} {
		t.Run(platform, func(t *testing.T) {
			dir := clusterdir.Directory(filepath.Join(release, "directories", platform))
			if cluster := must.Get(dir.Open(platforms())).Cluster(); cluster.Name != "prod" || cluster.Size != 3 {
				t.Errorf("the cluster is %+v", cluster)
			}
			must.Get(bake.Expected(dir))
			_, key, err := keys.Identify(dir, alice)
			must.NoError(t, err)
			directoryKey := must.Get(age.ParseIdentities(bytes.NewReader(key)))
			for _, file := range must.Get(filepath.Glob(dir.Path("keys/*.age"))) {
				_, _, err := keyfile.DecryptFirst([]string{file}, directoryKey)
				must.NoError(t, err)
			}
		})
	}
}

func TestOldPlansKeepTheirFields(t *testing.T) {
	address, _ := watchedNode(t)
	for sample, command := range map[string]string{"plan.json": "node restart", "plan-of-recovery.json": "node recover discard-copies"} {
		_, plan, _ := cli(append(strings.Fields(command), "-n", address, "--dry-run", "--format", "json")...)
		surface.Shape(t, "cbeeee6f/output/"+sample, []byte(plan))
	}
}
