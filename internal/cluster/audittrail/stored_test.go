package audittrail

import (
	"bytes"
	"io"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldPiecesOpenWithTheLineageOfTheirNode(t *testing.T) {
	dir := surface.Directory(t, "40042b86")
	store := In(snapshot.File{Directory: dir}, "prod")
	keys := must.Get(age.ParseIdentities(bytes.NewReader(surface.Data(t, "40042b86/backup.key"))))
	ofNode := lineage.Read(dir)
	entries := 0
	for _, listed := range must.Get(store.ListSince(t.Context(), time.Time{})) {
		opened := must.Get(Open(listed.Piece, must.Get(store.Get(t.Context(), listed.Piece)), keys...))
		lines := must.Get(io.ReadAll(must.Get(new(Decompressor).Lines(opened))))
		entries += bytes.Count(lines, []byte("\n"))
		if listed.Piece.Lineage != ofNode {
			t.Errorf("%s is not of the lineage %s", listed.Piece.Name(), ofNode)
		}
	}
	if entries != 804 {
		t.Errorf("the pieces have %d entries, want 804", entries)
	}
}
