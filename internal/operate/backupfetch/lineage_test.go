package backupfetch

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

func offer(name string, id lineage.ID, days int) ArchiveRef {
	return ArchiveRef{Manifest: snapshot.Manifest{Archive: name, ClusterID: "id", Lineage: id, Taken: time.Now().AddDate(0, 0, -days)}}
}

func namesOf(offers Offers) (names string) {
	for _, o := range offers {
		names += o.Archive
	}
	return names
}

func TestNewestIsNeverThatOfACopyInSilence(t *testing.T) {
	all := Offers{offer("a", "3", 1), offer("b", "3", 2), offer("c", "2", 3), offer("d", "2", 4), offer("e", "1", 90)}
	family := lineage.Of("2")
	newest := all.ChosenBy(family).Newest()
	if said := all.PassedOver(family, newest[0].Taken); namesOf(newest) != "c" || !strings.HasPrefix(said, "a in") {
		t.Errorf("got %s, and the warning %q", namesOf(newest), said)
	}
	if candidates := all.Candidates(); namesOf(candidates) != "ac" || candidates.Doubt() == "" {
		t.Errorf("without a lineage: %s", namesOf(candidates))
	}
	if candidates := all[2:].Candidates(); namesOf(candidates) != "c" || candidates.Doubt() != "" {
		t.Errorf("long after a restore: %s", namesOf(candidates))
	}
}
