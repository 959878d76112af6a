package credentials

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldRemovalOfAnAdminIsFinished(t *testing.T) {
	alice := holder.NewIdentity(filepath.Join(surface.Directory(t, "cbeeee6f"), "alice.key"), nil)
	for name, changed := range map[string][]string{
		"interrupted": {clusterdir.GrantsFile},
		"finished":    {clusterdir.GrantsFile, "keys/directory.pub", "keys/admins/alice.age"},
	} {
		dir := clusterdir.Directory(surface.Directory(t, "cbeeee6f/directories/vm"))
		for _, file := range changed {
			must.NoError(t, os.WriteFile(dir.Path(file), surface.Data(t, "cbeeee6f/removed-admin/"+name+"/"+file), 0o644))
		}
		r := &clusterdir.Run{Dir: dir, Access: must.Get(Open(dir, alice))}
		for _, step := range must.Get(keys.Plan(r)) {
			must.NoError(t, step.Do(t.Context()))
		}
		if keys.Generation(dir) == "" {
			t.Errorf("%s: the former admin still has the CAs for logins and operators", name)
		}
		replacesRoot := func(task clusterdir.Task) bool { return strings.HasSuffix(task.Commands[0], "next-ca") }
		if tasks := keys.Tasks(r, clusterdir.View{}); !slices.ContainsFunc(tasks, replacesRoot) {
			t.Errorf("%s: nobody learns that the former admin knows the root CA: %v", name, tasks)
		}
	}
}
