package clusterdir

import (
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

const conflict = `{
  "cluster_id": "id",
` + `<<<<<<< HEAD
  "revision": 2,
  "recoveries": {"b": {"left_out": true}}
` + `||||||| base
  "revision": 1
` + `=======
  "revision": 3
` + `>>>>>>> theirs
}
`

func TestRecordWithAConflictIsReadAndRepaired(t *testing.T) {
	dir := Directory(t.TempDir())
	must.NoError(t, os.WriteFile(dir.Path(RecordFile), []byte(conflict), 0o644))
	must.NoError(t, dir.UpdateRecord(func(*Record) {}))
	r := must.Get(recordFormat.ReadFile(dir.Path(RecordFile)))
	if r.ClusterID != "id" || r.Revision != 3 || !r.Recoveries.Excludes("b") {
		t.Errorf("got %+v", r)
	}
}

func FuzzDecodeRecord(f *testing.F) {
	f.Add([]byte(conflict))
	f.Fuzz(func(_ *testing.T, content []byte) { _, _ = DecodeRecord(content) })
}
