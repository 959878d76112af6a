package snapshot

import (
	"context"
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestNoBackupIsDeletedAfterATornRekey(t *testing.T) {
	for name, tt := range map[string]struct {
		tear     raftdata.Tear
		unknown  error
		archives int
	}{
		"whole keys":      {archives: 1},
		"unseal keys":     {tear: raftdata.Tear{Damage: raftdata.NoShares}, archives: 3},
		"recovery keys":   {tear: raftdata.Tear{Damage: raftdata.NewShares, RecoveryKeys: true}, archives: 4},
		"unreadable keys": {unknown: errors.New("no answer"), archives: 4},
	} {
		size := int64(1 << 30)
		sink := nodeDirectory{File{Directory: t.TempDir()}, func(string) int64 { return size }}
		tk := taker(t, &server{archive: usual().bytes(t), standing: []cluster.SourceState{leads()}}, key(t), sink)
		var last Result
		for range 3 {
			last = must.Get(tk.Run(t.Context(), true))
		}
		size = last.Sinks[0].Bytes * 3 / 2 // Both the lack of room and the rules would now delete archives.
		tk.Retention = Retention{Least: 1, Most: 1}
		tk.Tear = func(context.Context) (raftdata.Tear, error) { return tt.tear, tt.unknown }
		_, err := tk.Run(t.Context(), true)
		if got := len(List(t.Context(), sink).Archives); got != tt.archives || (err != nil) != tt.tear.EndangersData() {
			t.Errorf("%s: %d backups are left, want %d; the error is %v", name, got, tt.archives, err)
		}
	}
}
