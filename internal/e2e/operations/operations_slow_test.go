//go:build slow

package operations

import (
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// chapters share one cluster. Each begins with three healthy voters.
var chapters = []struct {
	name string
	play func(*site, *testing.T)
}{
	{"snapshots are fetched, and remembered through a reboot", (*site).rememberSnapshots},
	{"snapshots, restarts and reboots keep the quorum", (*site).keepQuorum},
	{"a reload returns to the old file if the node fails", (*site).returnToOldFile},
	{"a reload is kept only if new connections prove it", (*site).proveReloads},
	{"a rollout in place keeps writes and ids, and stops at a fallback", (*site).rollOutInPlace},
	{"a node drains before its server stops", (*site).drain},
	{"members that return after a recovery form no second cluster", (*site).holdReturningMembers},
	{"a second cluster cannot overwrite the recovered node", (*site).outlastSecondCluster},
	// These change the cluster for good.
	{"credentials change on trial, and outlast a power cut", (*site).changeCredentials},
	{"the CA changes only in the order of the manual", (*site).changeCA},
	{"a seal that fails is reported, and allows only its repair", (*site).repairSeal},
	{"generate-root and the recovery mode last for one start", (*site).openForOneStart},
}

func TestOperationsOnNodes(t *testing.T) {
	s := newSite(t, servertest.Variable())
	if s == nil {
		return
	}
	for _, c := range chapters {
		began := time.Now()
		passed := t.Run(c.name, func(t *testing.T) {
			s.t = t
			s.requireWhole()
			for i := range s.machines {
				s.earlierStarts[i] += s.starts(i) - 1
			}
			c.play(s, t)
		})
		if !passed { // The cluster may be broken.
			return
		}
		s.Summary(fmt.Sprintf("%s: %s", c.name, time.Since(began).Round(time.Second)))
	}
}
