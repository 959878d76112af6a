package clusterdir

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestConflictKeepsTheLaterHeadAndTheEndOfEachStream(t *testing.T) {
	stream := func(id, number int, how string) AuditStream {
		name := fmt.Sprintf("20270105T100000Z-100000Z.prod-1.%016d.%06d.after-start.0000000000000000.jsonl.zst.age", id, number)
		return AuditStream{Head: must.Get(audittrail.ParseName(name)), Host: "host", End: AuditEnd{How: how}}
	}
	side := func(streams ...AuditStream) []byte { return must.Get(recordFormat.Encode(Record{Audit: streams}, nil)) }
	ours := side(stream(1, 5, AuditSaved), stream(2, 9, ""), stream(3, 1, ""))
	theirs := side(stream(1, 5, ""), stream(2, 7, ""), stream(3, 1, AuditLost), stream(4, 2, ""))
	dir := Directory(t.TempDir())
	must.NoError(t, os.WriteFile(dir.Path(RecordFile), fmt.Appendf(nil, "<<<<<<< ours\n%s=======\n%s>>>>>>> theirs\n", ours, theirs), 0o644))
	want := AuditStreams{stream(1, 5, AuditSaved), stream(2, 9, ""), stream(3, 1, AuditLost), stream(4, 2, "")}
	if got := must.Get(dir.Record()).Audit; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
