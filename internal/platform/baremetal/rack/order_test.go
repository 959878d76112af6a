package rack

import (
	"path/filepath"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRunsAtOnceLoseNoChangeOfARecord(t *testing.T) {
	const runs = 20
	path := recordPath(filepath.Join(t.TempDir(), "rack.hcl"), "m")
	var all sync.WaitGroup
	for range runs {
		all.Go(func() {
			m := &machine{recordPath: path}
			err := m.change(func(r *record) error {
				r.Stage = installed
				r.NodeID += "x"
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if got := len(must.Get(readRecord(path)).NodeID); got != runs {
		t.Errorf("the record has %d of %d changes", got, runs)
	}
}
