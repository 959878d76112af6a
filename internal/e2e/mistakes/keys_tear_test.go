package mistakes

import (
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// settings returns the set whose id and threshold the data states.
func (s *shareSet) settings() *shareSet {
	if s.tornAfter != 0 {
		return s.replaces.settings()
	}
	return s
}

func (s *shareSet) isUseless() bool {
	return s.tornAfter == raftdata.WroteKey || s.settings().threshold < s.threshold
}

// tear commits the first writes of a rekey, and cuts the power.
func (m *machine) tear(c *ceremony) {
	c.made.replaces = m.requires()
	c.made.tornAfter = m.site.keys.cutAfter
	m.site.keys.cutAfter = 0
	m.commit(c.id)
	m.powerOff()
}

// cutPowerWithinRekeys tears a rekey, and perhaps its repair. It ends a story, because the model cannot restore a backup.
func (s *keyScene) cutPowerWithinRekeys() {
	s.purpose = keyshares.Rekey
	for range 1 + s.random.IntN(2) {
		torn := s.tearRekey()
		s.judgeTear(torn)
		if torn.isUseless() {
			return
		}
		s.revive()
	}
	s.nextMorning()
	if s.rekeyStatus().Valid() == nil {
		s.t.Error("false alarm: rekey status calls no shares valid after the repair")
	}
}

func (s *keyScene) tearRekey() (torn *shareSet) {
	after := raftdata.WroteRootKey // Recovery keys are in effect after their first write.
	if s.Shamir {
		after = pick(s.random, raftdata.WroteKey, raftdata.WroteRootKey)
	}
	s.logf("the power will fail within the last proof, at stage %d", after)
	for _, p := range s.people {
		must.NoError(s.t, p.does(s.t.Context(), "fetch", person.fetch))
	}
	active := s.inCondition(cluster.Active)
	s.model.change(func() { s.keys.cutAfter = after })
	for steps := 0; torn == nil; steps++ {
		if steps == 12 {
			s.t.Fatal("dead end: the holders do not reach the last proof")
		}
		_ = s.step()
		s.model.change(func() {
			if s.keys.cutAfter == 0 {
				torn = s.keys.sets[len(s.keys.sets)-1]
			}
		})
	}
	s.power(false, active...) // The scene learns of the cut.
	time.Sleep(2 * electionTimeout)
	return torn
}

func (s *keyScene) rekeyStatus() *holder.Connection {
	s.await("a member is active", func() bool { return len(s.inCondition(cluster.Active)) == 1 })
	m, err := s.anybody().meet(s.t.Context())
	must.NoError(s.t, err)
	return m
}

func (s *keyScene) judgeTear(torn *shareSet) {
	m := s.rekeyStatus()
	s.requireSeen(m.Valid() == nil, "any shares are valid after the torn rekey %s", torn.rekey)
	if advisesRestore := m.Tear().Damage == raftdata.NoShares; advisesRestore != torn.isUseless() {
		s.t.Errorf("wrong advice: %v", m.Tear().Err())
	}
	if s.Shamir {
		survivor := pick(s.random, s.running()...)
		node := must.Get(s.anybody().session.Nodes(s.Address(survivor)))[0]
		operation := pick(s.random, operator.Restart, operator.Reboot)
		_, err := nodeclient.Call[messages.Outcome](s.t.Context(), node, operation, messages.StopParameters{RiskQuorum: true}, nodeclient.Options{})
		if err == nil || !strings.Contains(hints.Render(err), "was torn") {
			s.t.Errorf("not refused: the %s of machine %d after a torn rekey has ended with %v", operation, survivor, err)
		}
	}
	s.judgeShares()
}
