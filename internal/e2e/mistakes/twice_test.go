package mistakes

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
)

// A drawn story has one mistake. These tests add a failing name server to a state that an earlier command has left.

// inModel stages a story whose mistake is that the name of machine 0 cannot be looked up.
func inModel(t *testing.T, told story, test func(*scene)) {
	_, admin := newAdmin(t)
	directory := inMemory(t)
	told.CutOff, told.Broken, told.Mistake = nobody, nobody, nameServerDown
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, newModel(t, told, 1, directory, admin), told)
		s.stage()
		test(s)
	})
}

func TestMembersThatHaveReturnedAreNotRecoveredBesideTheirCluster(t *testing.T) {
	inModel(t, story{Voters: 3, History: wasRebuilt, Off: []int{1, 2}}, func(s *scene) {
		s.Impair(0, nobody)
		_, _ = s.run(s.t.Context(), s.mistaken(s.commandFor(recovers)))
		s.judgeUnity()
	})
}

func TestASecondRunDoesNotElectAStaleMember(t *testing.T) {
	inModel(t, story{Voters: 5, History: moved, Stale: []int{3, 4}, Off: []int{1, 2}}, func(s *scene) {
		s.Impair(0, nobody)
		first, interrupt := context.WithTimeout(s.t.Context(), 30*time.Second)
		defer interrupt()
		_, _ = s.run(first, s.commandFor(recovers))
		_, _ = s.run(s.t.Context(), s.mistaken(s.commandFor(recovers)))
		if actives := s.inCondition(cluster.Active); len(actives) > 0 {
			s.t.Errorf("the machine %d is active", actives[0])
		}
	})
}

func TestAResetDestroysNothingThatItCannotCompare(t *testing.T) {
	inModel(t, story{Voters: 3, History: wasRebuilt, Stale: []int{0}, Off: []int{1, 2}}, func(s *scene) {
		stored := func() int {
			return len(slices.DeleteFunc(slices.Clone(s.written), func(key string) bool { return !s.Stores(1, key, true) }))
		}
		before := stored()
		c := s.mistaken(s.commandFor(resets))
		c.node = s.Address(1)
		if _, err := s.run(s.t.Context(), c); err == nil || stored() < before {
			s.t.Errorf("the node had %d writes and has %d, and the error is %v", before, stored(), err)
		}
	})
}
