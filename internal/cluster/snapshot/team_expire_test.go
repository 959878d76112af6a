package snapshot_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestExpiryOfCopies(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	ancestor := lineage.New(now.Add(-900 * day))
	own := lineage.New(now.Add(-50 * day))
	other := lineage.New(now.Add(-49 * day))
	recipient := must.Get(agekey.Generate()).Recipient().String()
	// The numbers are ages in days.
	for name, c := range map[string]struct {
		own, ancestor, other     []int
		damaged, failed, halfway []int
		most, clockAhead         int
		want                     []int
	}{
		"by age":                       {own: []int{0, 1, 29, 31, 40}, want: []int{0, 1, 29}},
		"by number":                    {own: []int{0, 1, 2, 3}, most: 3, want: []int{0, 1, 2}},
		"the least number":             {own: []int{0, 35, 40}, want: []int{0, 35}},
		"a cluster that was off":       {own: []int{35, 36, 37, 40}, want: []int{35, 36, 37, 40}},
		"a workstation that is ahead":  {own: []int{0, 1, 2, 3}, clockAhead: 400, want: []int{0, 1, 2, 3}},
		"nodes that are ahead":         {own: []int{-400, -399, 1, 2, 3}, want: []int{-400, -399, 1, 2, 3}},
		"damaged ones do not count":    {own: []int{0, 1, 2, 35, 40}, damaged: []int{1, 2}, want: []int{0, 1, 2, 35}},
		"failed ones do not count":     {own: []int{0, 1, 2, 35, 40}, failed: []int{1, 2}, want: []int{0, 1, 2, 35}},
		"an interrupted deletion":      {own: []int{0, 1, 40}, halfway: []int{40}, want: []int{0, 1}},
		"from before a restore":        {own: []int{0}, ancestor: []int{51, 52, 53}, want: []int{0, 51}},
		"no backup since the restore":  {ancestor: []int{51, 100, 200}, want: []int{51, 100, 200}},
		"no intact one since":          {own: []int{0}, damaged: []int{0}, ancestor: []int{51, 100, 200}, want: []int{0, 51, 100, 200}},
		"an original that has gone on": {own: []int{0, 1}, ancestor: []int{45, 60}, want: []int{0, 1, 45, 60}},
		"a copy's":                     {own: []int{0, 1}, other: []int{40, 41, 42}, want: []int{0, 1, 40, 41, 42}},
	} {
		t.Run(name, func(t *testing.T) {
			copies := snapshot.Copies(t.TempDir())
			written := map[int]snapshot.Manifest{}
			for id, ages := range map[lineage.ID][]int{own: c.own, ancestor: c.ancestor, other: c.other} {
				for _, age := range ages {
					onNode := t.TempDir() // The node's own retention must not see the others.
					written[age] = snapshottest.Backup{Age: time.Duration(age) * day, Recipient: recipient, Lineage: id}.Write(t, onNode)
					must.NoError(t, os.CopyFS(copies.Directory, os.DirFS(onNode)))
				}
			}
			pathOf := func(age int) string { return filepath.Join(copies.Directory, written[age].Archive) }
			for _, age := range c.damaged {
				must.NoError(t, os.WriteFile(pathOf(age), make([]byte, written[age].Encrypted.Size), 0o600))
			}
			for _, age := range c.failed {
				failure := snapshot.Rehearsal{Schema: snapshot.RehearsalSchema, Archive: written[age].Archive, At: now, Error: "no key"}
				must.NoError(t, snapshot.WriteRehearsal(t.Context(), copies, failure))
			}
			for _, age := range c.halfway {
				must.NoError(t, os.Remove(pathOf(age)))
			}

			removed := must.Get(copies.Expire(t.Context(), snapshot.Expiry{
				Retention: snapshot.Retention{For: 30 * day, Least: 2, Most: c.most}, ClusterID: "id",
				Family: lineage.Family{Own: own, Ancestors: []lineage.ID{ancestor}}, Now: now.AddDate(0, 0, c.clockAhead)}))
			var left []int
			for age := range written {
				if len(must.Get(filepath.Glob(pathOf(age)+"*"))) > 0 {
					left = append(left, age)
				}
			}
			slices.Sort(left)
			if !slices.Equal(left, c.want) || removed != len(written)-len(c.want) {
				t.Errorf("deleted %d, and left %v, want %v", removed, left, c.want)
			}
		})
	}
}
