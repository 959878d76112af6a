package logs

import (
	"os"
	"time"
)

const (
	// longestSilence is more than the longest pause between two requests of the active node's agent.
	longestSilence = 30 * time.Minute
	// leastRoom is the free space below which the server may have failed to write an entry.
	leastRoom = 1 << 20
)

// Activity tells the agent, which cannot read the audit log, what the [Watcher] has seen there.
type Activity struct {
	Counters  string // the watcher's file
	Directory string // of the audit log
	Database  string // the server's file, which a restore replaces some time after its request

	data      os.FileInfo
	doubtedAt time.Time
}

// LastRequest returns when the active server has last had a request that was no routine of a node. Any time at which the
// log may have missed one counts as such a request.
func (a *Activity) LastRequest(activeSince time.Time) time.Time {
	data, _ := os.Stat(a.Database) // A file that is missing is never the same.
	hasSameData := os.SameFile(data, a.data)
	a.data = data
	seen, err := ReadCounters(a.Counters)
	isWatched := err == nil && seen != nil && time.Since(seen.At).Abs() < 3*writeInterval
	log, err := ReadAudit(a.Directory)
	isWritten := err == nil && log.Available >= leastRoom && log.Written.After(activeSince) && time.Since(log.Written) < longestSilence
	if !hasSameData || !isWatched || !isWritten {
		a.doubtedAt = time.Now()
		return a.doubtedAt
	}
	if seen.LastOther.After(a.doubtedAt) {
		return seen.LastOther
	}
	return a.doubtedAt
}
