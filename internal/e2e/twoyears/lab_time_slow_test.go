//go:build slow

package twoyears

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// requireServerOnTheClock reads the date of a new token.
func (l containerLab) requireServerOnTheClock(c *computer) {
	seconds, err := l.loggedIn(c, "vault read -field=creation_time auth/token/lookup-self")
	must.NoError(l.t, err)
	issued := time.Unix(must.Get(strconv.ParseInt(strings.TrimSpace(seconds), 10, 64)), 0)
	if l.now().Sub(issued).Abs() > day {
		l.t.Errorf("the server's date is %s, want %s", issued, l.now())
	}
}

func (l containerLab) now() time.Time { return l.clock.Now() }

// pass starts the units of the nodes' timers after each jump, because systemd does not see it.
func (l containerLab) pass(days int) {
	for left := time.Duration(days) * day; left > 0; {
		jump := l.untilNextRenewal(left)
		l.clock.Advance(jump)
		left -= jump
		l.startOnNodes("hostcheck-renew.service")
		if left == 0 || !l.hasBucket { // Each run would read the whole image in the bucket, through the lab's slow network.
			l.startOnNodes("hostcheck-snapshot.service")
		}
	}
}

// untilNextRenewal leaves a node one attempt, shortly before the end of its certificate.
func (l containerLab) untilNextRenewal(limit time.Duration) time.Duration {
	for _, pid := range l.runningNodes() {
		chain := must.Get(certificates.Parse(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/root%s/tls.crt", pid, node.AgentTLS)))))
		if wait := (chain[0].NotAfter.Sub(l.now()) - 2*day).Truncate(day); wait > 0 {
			limit = min(limit, wait)
		}
	}
	return limit
}

// runningNodes returns their first processes.
func (l containerLab) runningNodes() []int {
	return where(l.clock.Processes(), func(pid int) bool {
		name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)) // It may have ended.
		return string(name) == "systemd\n"
	})
}

func (l containerLab) startOnNodes(unit string) {
	const start = `systemctl reset-failed "$0"; exec systemctl start "$0"` // without the limit on starts in a row
	for _, pid := range l.runningNodes() {
		if err := nstest.Join(l.t.Context(), pid, "sh", "-c", start, unit).Run(); err != nil {
			l.t.Logf("%s: %s has failed on a node: %v", l.now().Format(time.DateOnly), unit, err)
		}
	}
}
