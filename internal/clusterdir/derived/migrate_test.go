package derived

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldRulesAreReplacedUnlessEdited(t *testing.T) {
	old := must.Get(io.ReadAll(must.Get(gzip.NewReader(bytes.NewReader(surface.Data(t, "cbeeee6f/strongroom.rules.yml.gz"))))))
	var f Facts
	edited := string(old) + "# ours\n"
	for before, want := range map[string]string{string(old): string(must.Get(f.Monitoring())[rulesFile]), edited: edited} {
		r := &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Say: func(string) {}}
		must.NoError(t, os.Mkdir(r.Dir.Path(monitoringDir), 0o755))
		must.NoError(t, os.WriteFile(r.Dir.Path(rulesFile), []byte(before), 0o644))
		must.NoError(t, f.UpdateMonitoring(r, true))
		if got := string(must.Get(os.ReadFile(r.Dir.Path(rulesFile)))); got != want {
			t.Errorf("the rules begin with %.80q, want %.80q", got, want)
		}
	}
}
