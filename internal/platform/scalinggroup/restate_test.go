package scalinggroup

import (
	"fmt"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestStatedListsFollowTheKeys(t *testing.T) {
	dir := clusterdir.Directory(t.TempDir())
	newKey := func() string { return must.Get(agekey.Generate()).Recipient().String() }
	backup := keys.Recipients{Present: newKey(), Retired: []string{newKey()}}
	const root = "module \"vault\" {\n  backup_recipients = [\"own\", %q] # kept\n  operator_revoked = [%s]\n}\n"
	must.NoError(t, writeFile(dir, RootFile, fmt.Appendf(nil, root, backup.Retired[0], "")))
	must.NoError(t, writeFile(dir, clusterdir.BackupPublicKey, backup.File()))
	must.NoError(t, writeFile(dir, clusterdir.GrantsFile, []byte(`{"directory": "prod", "withdrawn": [{"serial": "1f"}]}`)))

	s := &Provider{dir: dir, root: must.Get(readRoot(dir))}
	steps := must.Get(s.RestateKeys())
	if got := string(must.Get(os.ReadFile(dir.Path(RootFile)))); got != fmt.Sprintf(root, backup.Retired[0], "") {
		t.Errorf("the plan alone has changed the root: %s", got)
	}
	for _, step := range steps {
		must.NoError(t, step.Do(t.Context()))
	}
	if got := string(must.Get(os.ReadFile(dir.Path(RootFile)))); got != fmt.Sprintf(root, backup.Present, `"1f"`) {
		t.Errorf("got %s", got)
	}
	for _, step := range must.Get(s.RestateKeys()) {
		t.Errorf("due again: %s", step.Title)
	}
}
