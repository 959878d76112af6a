//go:build slow

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

func TestAuditDeviceThatNoMemberOpensCostsEachOneStepDown(t *testing.T) {
	w := newAuditedWorld(t, 3)
	w.loseDevice()
	var steppedDown []string
	eventually.Succeeds(t, "a node keeps the leadership", 4*waitLong, func() error {
		active := w.active()
		err := w.handOver(active)
		if strings.Contains(hints.Render(err), "has already stepped down") {
			return nil
		}
		if err != nil {
			return err
		}
		if slices.Contains(steppedDown, active.id) {
			t.Fatalf("%s has stepped down twice", active.id)
		}
		steppedDown = append(steppedDown, active.id)
		return fmt.Errorf("%q have stepped down", steppedDown)
	})
	w.awaitUnused("second-file/")
	w.tolerates(w.active(), 1)
}

func TestAuditDeviceIsNotRepairedJustAfterAVoterHasFailed(t *testing.T) {
	w := newAuditedWorld(t, 3)
	w.loseDevice()
	active := w.active()
	next := slices.Index(w.members, active) + 1
	w.members[next%3].kill()
	expectRefusal(t, w.handOver(active), ByQuorum, true, active.id)
	if w.active() != active {
		t.Error("the node has stepped down")
	}
}
