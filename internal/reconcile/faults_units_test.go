package reconcile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// failingAt returns a view in which the servers of the first nodes fail with these errors.
func failingAt(elapsed time.Duration, failures ...string) clusterdir.View {
	v := viewOf(operator.ServerDown, operator.ServerDown, operator.ServerDown)
	v.Time = time.Unix(0, 0).Add(elapsed)
	for i, failure := range failures {
		text := fmt.Sprintf("%s, request %d-%d", failure, i, elapsed)
		v.Nodes[i].Status.Units = []operator.UnitStatus{{Name: "vault.service", Restarting: true, Error: text}}
	}
	return v
}

func TestServersErrorIsShownOnce(t *testing.T) {
	u := newUp(t, "alice")
	var said string
	u.Say = func(line string) { said += line + "\n" }
	for i, failures := range [][]string{{"no key"}, {"no key", "no key"}, {"no key", "no key", "no disk"}, {"no key", "no key", "no disk"}} {
		v := failingAt(time.Duration(i), failures...)
		u.showWait(v.Diagnose(u.Dir), nil)
		u.reportFaults(v)
	}
	namesOthers := strings.Contains(said, "On b, vault.service fails as it does on a.")
	if strings.Count(said, "no key") != 1 || strings.Count(said, "no disk") != 1 || strings.Count(said, "\n") != 3 || !namesOthers {
		t.Error(said)
	}
}

func TestWaitEndsWhenAllServersKeepFailingAlike(t *testing.T) {
	for want, cases := range map[bool][][]string{
		true:  {{"no key", "no key", "no key"}},
		false: {{"no key", "no key"}, {"no key", "no key", "no disk"}},
	} {
		for _, failures := range cases {
			outage := commonFailure{size: 3}
			ends := func(v clusterdir.View) bool { return outage.check(v, v.Diagnose("prod")) != nil }
			if ends(failingAt(0, failures...)) || ends(failingAt(failurePatience/2)) {
				t.Errorf("%v: the wait has ended early", failures)
			}
			if got := ends(failingAt(failurePatience, failures...)); got != want {
				t.Errorf("%v: got %t", failures, got)
			}
		}
	}
}

func TestBootingNodeIsShownWithoutAnError(t *testing.T) {
	v := viewOf(silent, operator.ServerSealed)
	sealed := nodeReason(v, v.Nodes[1])
	got := withoutConnectionErrors(v, []string{nodeReason(v, v.Nodes[0]), sealed})
	if got[0] != "a: the node does not answer yet" || got[1] != sealed {
		t.Errorf("got %q", got)
	}
}

func TestNewMachineIsOfferedNoShareBeforeItsBootstrapHasMadeAny(t *testing.T) {
	u := newUp(t, "alice")
	n := viewOf(operator.ServerSealed).Nodes[0]
	n.Status.Units = []operator.UnitStatus{{Name: operator.BootstrapUnit, State: "active"}}
	if u.unsealer.makesShares(n) {
		t.Error("a server that may have restarted gets no share")
	}
	u.unsealer.expectEmptyNodes()
	if !u.unsealer.makesShares(n) {
		t.Error("a server that no poll has seen empty is offered a share")
	}
}
