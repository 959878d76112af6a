package host

import (
	"bytes"
	"path"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// started returns when the process in a directory of /proc began to run its program, or zero if that cannot be read.
//
// The kernel records when a process was forked, which for a wrapper script that ends with exec can be long before.
// But exec ends all other threads, and a Go program starts some at once, so the oldest of those tells the time.
func (l *LiveHost) started(dir string) time.Time {
	const tick = 10 * time.Millisecond // USER_HZ is 100 on every architecture that Go supports.
	oldest := -1
	threads, _ := l.ReadDir(dir + "/task")
	for _, thread := range threads {
		if thread == path.Base(dir) && len(threads) > 1 {
			continue
		}
		stat, _ := l.ReadFile(dir + "/task/" + thread + "/stat")
		fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]) // They begin with the third.
		if len(fields) < 20 {
			continue
		}
		if ticks, err := strconv.Atoi(string(fields[19])); err == nil && (oldest < 0 || ticks < oldest) {
			oldest = ticks
		}
	}
	var uptime unix.Timespec
	if oldest < 0 || unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime) != nil {
		return time.Time{}
	}
	// The kernel rounds down. The end of the tick is returned, so that nothing earlier can look later.
	return time.Now().Add(time.Duration(oldest+1)*tick - time.Duration(uptime.Nano())).UTC()
}
