package reconcile

import (
	"maps"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/revision"
)

// describeChanges returns the text above the steps of a plan.
func (p *planner) describeChanges(appliesDirectory bool) string {
	if p.earlier.confirmed != nil {
		return p.describeFurtherChanges()
	}
	heading, earlier := p.earlierSettings()
	changes := p.Settings.Since(earlier...)
	mayApplyAll := p.mode&(changing|restoring) != 0 && p.stale == nil
	switch {
	case len(changes) > 0 && (appliesDirectory || mayApplyAll):
		return heading + changes.String() + p.describeRecipients(changes)
	case !appliesDirectory:
		return ""
	case earlier == nil && p.established:
		return "The earlier settings are unknown, so any of these may be new:\n" + p.Settings.String() + p.describeRecipients(nil)
	case earlier != nil && len(p.due.OtherConfig) > 0 && !p.finishesRestore():
		return "No setting has changed since the last up. The node.hcl in effect is older, was sent by hand, or differs in comments or order.\n" +
			p.describeRecipients(nil)
	}
	return p.describeRecipients(nil)
}

// describeFurtherChanges repeats nothing that an earlier plan of this run has shown.
func (p *planner) describeFurtherChanges() string {
	changes := p.Recipients.Since(p.earlier.confirmed.Recipients).Added()
	maps.Copy(changes, p.Settings.Since(p.earlier.confirmed.Settings))
	if len(changes) == 0 {
		return ""
	}
	return "Further changes since the previous plan:\n" + changes.String()
}

// earlierSettings returns the versions that nodes may have, or nil if they are unknown. Only an admin can ask the cluster.
func (p *planner) earlierSettings() (heading string, versions []revision.Settings) {
	if p.lock != nil {
		h := p.history()
		if h.Finished != nil {
			return "Changes since the cluster last matched its directory:\n", []revision.Settings{h.Finished, h.Current.Settings}
		}
		if p.record.Revision < h.Current.Number || h.Current.Settings != nil {
			return "", nil
		}
	}
	if p.record.Settings == nil {
		return "", nil
	}
	return "Changes since the version that " + p.Dir.Path(clusterdir.RecordFile) + " records:\n", []revision.Settings{p.record.Settings}
}
