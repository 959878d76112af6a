package cluster

import (
	"context"
	"testing"
)

func TestSealedMemberIsStoppedOnlyIfAnotherIsActive(t *testing.T) {
	for _, othersSealed := range []bool{true, false} {
		own, other, id := pair(t)
		own.answers["sys/health"], other.answers["sys/health"] = fakeHealth(true, true), fakeHealth(true, othersSealed)
		stopped := false
		err := joinerOf(t, own, id).Withdraw(t.Context(), func(string) {}, func(context.Context) error { stopped = true; return nil })
		if stopped == othersSealed {
			t.Errorf("the others are sealed: %t; this one was stopped: %t (%v)", othersSealed, stopped, err)
		}
		if othersSealed {
			expectRefusal(t, err, ByQuorum, false, "no other member is active")
		}
	}
}
