package backupfetch

import (
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// FamilyOf returns what some nodes say about their cluster's lineage, or nil. The word of the active node counts.
func FamilyOf(statuses []nodeclient.Outcome[operator.NodeStatus]) *lineage.Family {
	var family *lineage.Family
	for _, s := range statuses {
		if s.Err != nil || s.Result.Backups == nil {
			continue
		}
		state := s.Result.Server.State
		if state == operator.ServerActive || (state == operator.ServerStandby && family == nil) {
			family = lineage.Of(s.Result.Backups.Lineage)
		}
	}
	return family
}

// OfLineage returns the offers of one lineage.
func (all Offers) OfLineage(id lineage.ID) Offers {
	return all.Select(func(o ArchiveRef) bool { return o.Lineage == id })
}

// ChosenBy returns the offers from which the cluster of a family would be restored. A nil family chooses all.
func (all Offers) ChosenBy(family *lineage.Family) Offers {
	if family == nil {
		return all
	}
	var present []lineage.ID
	for _, o := range all {
		present = append(present, o.Lineage)
	}
	chosen, found := family.Choose(present)
	if !found {
		return nil
	}
	return all.OfLineage(chosen)
}

// PassedOver returns a sentence if a lineage that a family does not know has a newer backup than the chosen one, or "".
func (all Offers) PassedOver(family *lineage.Family, chosen time.Time) string {
	for _, o := range all {
		if family != nil && !family.Contains(o.Lineage) && o.credibleDate().After(chosen) {
			return fmt.Sprintf("%s in %s is newer, but it is from another lineage, such as a copy for tests. If the cluster itself was "+
				"restored since this version of the directory, pull the directory, or use that backup: see imagebuild help lineage", o.Archive, o.Place)
		}
	}
	return ""
}

// rivalTime is for how long after its last backup a lineage may be the cluster, although another one has newer backups.
const rivalTime = 30 * 24 * time.Hour

// Candidates returns the offers of the newest archive of each lineage that may be the cluster, for somebody who does not
// know its lineage.
func (all Offers) Candidates() Offers {
	newest := map[lineage.ID]string{}
	return all.Select(func(o ArchiveRef) bool {
		isRival := o.ClusterID == all[0].ClusterID && all[0].Taken.Sub(o.Taken) < rivalTime
		if isRival && newest[o.Lineage] == "" {
			newest[o.Lineage] = o.Archive
		}
		return newest[o.Lineage] == o.Archive
	})
}

// Doubt returns a sentence if the offers of [Offers.Candidates] are from several lineages, or "".
func (all Offers) Doubt() string {
	for _, o := range all {
		if o.Lineage != all[0].Lineage {
			return fmt.Sprintf("%s and %s are from different lineages, so one of them may be from a copy for tests", all[0].Archive, o.Archive)
		}
	}
	return ""
}
