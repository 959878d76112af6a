package clusterstatus

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/expiryreport"
)

// Headline states the cluster's state in one sentence.
func (r *Report) Headline() string {
	if r.Starting {
		return "The cluster " + r.Cluster + " is being started, and no node answers yet."
	}
	if r.State == Destroyed {
		return fmt.Sprintf("The cluster %s was destroyed by %s on %s.", r.Cluster, r.Teardown.Author, r.Teardown.Time.Local().Format(time.DateOnly))
	}
	return "The cluster " + r.Cluster + map[State]string{
		Serving: " serves at " + r.Address,
		Sealed:  " is sealed.",
		Down:    " does not serve.",
		Silent:  " does not answer this computer.",
		Absent:  " has not been started from this directory, and no node answers.",
	}[r.State]
}

// Summary returns rows of a topic and a text. The texts may contain what nodes have sent.
func (r *Report) Summary() [][]string {
	recovery := [][]string{{"Recoverable", r.describeRecovery()}}
	if untried := r.Recovery.Untried; len(untried) > 0 {
		recovery = append(recovery, []string{"Not tried", strings.Join(untried, "; ")})
	}
	if r.State == Destroyed {
		return append(recovery, []string{"Last backup", r.age(r.Backup.Taken)}, []string{"Audit log", r.describeAudit()}, []string{"Expires next", r.nextEnding()})
	}
	rows := slices.Concat([][]string{{"Quorum", r.Quorum.describe()}}, recovery, [][]string{
		{"Last backup", r.age(r.Backup.Taken)},
		{"Restore test", r.describeRehearsal()},
		{"Audit log", r.describeAudit()},
		{"Expires next", r.nextEnding()},
		{"Vulnerabilities", r.describeVulnerabilities()},
		{"Directory", r.Directory.describe()},
	})
	if r.Warning != "" {
		rows = append(rows, []string{"Warning", r.Warning})
	}
	return rows
}

func (r *Report) describeRecovery() string {
	found := r.Recovery.Backup
	if found == nil {
		return "NOT PROVEN: " + r.Recovery.reasons()
	}
	where := fmt.Sprintf("%s in %s", r.age(found.Taken), found.Place)
	if !r.Recovery.Proven {
		return fmt.Sprintf("NOT PROVEN: %s (the newest usable backup is that of %s)", r.Recovery.reasons(), where)
	}
	line := "yes, from the backup of " + where
	if holders := r.Recovery.Holders; len(holders) > 0 {
		line += ", with the shares of " + strings.Join(holders, ", ")
	}
	return line
}

func (r *Report) describeRehearsal() string {
	switch {
	case r.Backup.RehearsalFailed:
		return "FAILED"
	case r.Backup.StayedSealed:
		return r.age(r.Backup.Rehearsed) + "; restored, but not decrypted, which takes several holders: imagebuild help restore-test"
	}
	return r.age(r.Backup.Rehearsed)
}

func (q *Quorum) describe() string {
	if q == nil {
		return "unknown"
	}
	if q.OldServers > 0 {
		return fmt.Sprintf("%d of %d votes are needed; nodes that serve cast %d, and old servers cast %d if they run",
			q.Required, q.Voters, q.Serving, q.OldServers)
	}
	text := fmt.Sprintf("%d of %d voters serve, and the quorum is %d", q.Serving, q.Voters, q.Required)
	if !q.Confirmed {
		return text + "; no leader has confirmed the voters"
	}
	return fmt.Sprintf("%s, so %d can fail", text, max(q.Serving-q.Required, 0))
}

func (r *Report) age(t time.Time) string {
	if t.IsZero() {
		return "none is known"
	}
	return expiryreport.Roughly(max(r.Time.Sub(t), 0)) + " ago"
}

// nextEnding passes over what renews itself in time.
func (r *Report) nextEnding() string {
	for _, e := range r.Expiry {
		switch {
		case e.State == expiry.Expired:
			return e.Name + " has expired"
		case e.State.Due(), e.State == expiry.OK && !e.Renews:
			return fmt.Sprintf("%s in %s, on %s", e.Name, expiryreport.Roughly(e.Expires.Sub(r.Time)), e.Expires.Format(time.DateOnly))
		}
	}
	return "unknown"
}

func (r *Report) describeVulnerabilities() string {
	v := r.Vulnerabilities
	switch {
	case r.DownloadFeeds != "":
		return "not scanned; to get the feeds, run: " + r.DownloadFeeds
	case v == nil:
		return "not scanned, because no image has been baked"
	case v.Image == "":
		return "unknown"
	}
	total := 0
	for _, count := range v.Actions {
		total += count
	}
	text := fmt.Sprintf("%d known in the image %s, %d with a fix", total, v.Image, v.fixable())
	if len(v.Gaps) > 0 {
		text += "; the scan is incomplete"
	}
	return text
}

func (c Comparison) describe() string {
	switch {
	case len(c.Differences) > 0:
		return strings.Join(c.Differences, " ")
	case c.doubt != nil:
		return "could not be compared completely: " + hints.Line(c.doubt)
	case !c.Complete:
		return "could not be compared completely"
	}
	return "matches the nodes"
}
