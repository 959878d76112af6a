//go:build slow

package twoyears

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func TestTimePassesInTheLab(t *testing.T) {
	w := newWorkshop(t)
	for _, a := range absences {
		t.Run(a.name, func(t *testing.T) {
			w.tell(t, a.name, 0, func(s *story, template string) {
				a.play(s, s.withShortLivedCAs(template))
				s.site.(containerLab).requireServerOnTheClock(s.onDuty.computer)
			})
		})
	}
}

func TestFormerHoldersInTheLab(t *testing.T) {
	newWorkshop(t).tell(t, "former-holders", 0, (*story).requireFormerHoldersToUnseal)
}

// requireServerOnTheClock reads the date of a new token.
func (l containerLab) requireServerOnTheClock(c *computer) {
	seconds, err := l.loggedIn(c, "vault read -field=creation_time auth/token/lookup-self")
	must.NoError(l.t, err)
	issued := time.Unix(must.Get(strconv.ParseInt(strings.TrimSpace(seconds), 10, 64)), 0)
	if l.now().Sub(issued).Abs() > day {
		l.t.Errorf("the server's date is %s, want %s", issued, l.now())
	}
}

// longestJump cannot skip the last third of a certificate's life, in which its node renews it.
const longestJump = roles.NodeLifetime/3 - day

func (l containerLab) now() time.Time { return l.clock.Now() }

// pass starts the units of the nodes' timers after each jump, because systemd does not see it. When no node has got through a
// renewal for a certificate's whole life, nothing more can happen, and one jump covers the rest.
func (l containerLab) pass(days int) {
	lastSuccess := l.now()
	for left := time.Duration(days) * day; left > 0; {
		jump := min(left, longestJump)
		if l.now().Sub(lastSuccess) > roles.NodeLifetime {
			jump = left
		}
		l.clock.Advance(jump)
		left -= jump
		if l.startOnNodes("hostcheck-renew.service") > 0 {
			lastSuccess = l.now()
		}
		l.startOnNodes("hostcheck-snapshot.service")
	}
}

// startOnNodes returns the number of running nodes on which the unit has succeeded.
func (l containerLab) startOnNodes(unit string) (successes int) {
	const start = `systemctl reset-failed "$0"; exec systemctl start "$0"` // without the limit on starts in a row
	for _, pid := range l.clock.Processes() {
		if name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); string(name) != "systemd\n" {
			continue
		}
		if err := nstest.Join(l.t.Context(), pid, "sh", "-c", start, unit).Run(); err != nil {
			l.t.Logf("%s: %s has failed on a node: %v", l.now().Format(time.DateOnly), unit, err)
			continue
		}
		successes++
	}
	return successes
}
