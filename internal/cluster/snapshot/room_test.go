package snapshot

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestFileSinkOfANodeLeavesRoomAndKeepsTheLeast(t *testing.T) {
	files := File{Directory: t.TempDir()}
	archives := func() []Listed { return List(t.Context(), files).Archives }
	room := int64(1 << 30)
	sink := nodeDirectory{files, func(string) int64 {
		spare := room
		for _, a := range archives() {
			spare -= a.Bytes
		}
		return spare
	}}
	tk := taker(t, &server{archive: usual().bytes(t), standing: []cluster.SourceState{leads()}}, key(t), sink)
	size := must.Get(tk.Run(t.Context(), true)).Sinks[0].Bytes

	room = 5 * size
	var last string
	for range 8 {
		last = must.Get(tk.Run(t.Context(), true)).Sinks[0].Archive
	}
	if kept := len(archives()); kept != 4 {
		t.Errorf("room for five backups holds %d, want 4", kept)
	}

	room = size
	_, err := tk.Run(t.Context(), true)
	if err == nil || !strings.Contains(err.Error(), "would fill the file system") {
		t.Errorf("without room: %v", err)
	}
	if kept := len(archives()); kept != tk.Retention.Least || !files.Has(last) {
		t.Errorf("without room, %d backups are kept, want the newest %d", kept, tk.Retention.Least)
	}
}
