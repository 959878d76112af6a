package mistakes

import (
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// observation is the state of the site before the command.
type observation struct {
	serves  bool
	trusted []int
	starts  map[int]int // of the servers that the command must not touch
}

func (s *scene) observe() observation {
	o := observation{serves: s.write(), starts: map[int]int{}}
	o.trusted = slices.DeleteFunc(s.running(), func(i int) bool { return !s.Trusted(i) })
	var bystanders []int
	switch {
	case s.Mistake == wrongCluster && s.Verb == recovers:
		bystanders = []int{s.stranger()}
	case s.Mistake == wrongCluster:
		bystanders = append(s.inCondition(cluster.Active, cluster.Standby), s.stranger())
	case s.Mistake == onlyOneNode, s.Mistake == wrongMember && s.Verb != recovers:
		bystanders = slices.DeleteFunc(s.inCondition(cluster.Active, cluster.Standby, cluster.Leaderless),
			func(i int) bool { return i == s.Victim })
	}
	for _, i := range bystanders {
		o.starts[i] = s.Starts(i)
	}
	return o
}

// judgeSuccess checks that the exit status 0 is true.
func (s *scene) judgeSuccess(c command, changes []nodeops.Change) {
	intended := []cluster.Condition{cluster.Active, cluster.Standby, cluster.AwaitsKeys, cluster.Uninitialized}
	for _, change := range changes {
		isSpared := c.keep != "" && !change.Result.HeldAt.IsZero() // The plan has said that it stays down.
		if isSpared {
			continue
		}
		i := s.machineAt(change.Node.Address)
		isIntended := func() bool {
			now := s.Condition(i)
			awaitsOthers := s.Shamir && now == cluster.Leaderless // Its own key holders have been quick.
			return slices.Contains(intended, now) || awaitsOthers
		}
		if !eventually.Every(time.Second, s.Slack(), isIntended) {
			s.t.Errorf("false success: the server of machine %d is %s", i, s.Condition(i))
		}
	}
	unsealsInVain := s.Shamir && s.CutOff != nobody // The command has ended before the key holders came.
	if c.verb == recovers && !unsealsInVain && !eventually.Every(time.Second, patience, s.write) {
		s.t.Errorf("false success: the recovered cluster acknowledges no write")
	}
	isEvidence := len(s.inCondition(cluster.Active, cluster.Standby)) > 1
	if c.bad || isEvidence && (s.Mistake == wrongFirewall || s.Mistake == wrongSeal || s.Mistake == expiredCert) {
		s.t.Errorf("false success: %s was accepted", s.Mistake)
	}
}

// judgeFailure checks that a right command works in a whole cluster. What an interrupted command has begun on a node
// goes on there, so its repetition may have to wait for that.
func (s *scene) judgeFailure(err error) {
	if !s.hasNoExcuse() {
		return
	}
	repeat := func() bool {
		_, err = s.run(s.t.Context(), s.commandFor(s.Verb))
		return err == nil
	}
	if s.Mistake != interruption || !eventually.Every(time.Second, patience, repeat) {
		s.t.Errorf("needless failure: %v", err)
	}
}

// judgeCommand checks that the command has made nothing worse, whatever its exit status.
func (s *scene) judgeCommand(before observation) {
	for i, starts := range before.starts {
		if s.Starts(i) != starts || s.Condition(i) == cluster.Down {
			s.t.Errorf("other machine: the command has touched machine %d", i)
		}
	}
	lostAMember := s.Mistake == expiredLogin // The story has cut the power of one more.
	if before.serves && !lostAMember && !eventually.Every(time.Second, patience, s.write) {
		s.t.Errorf("outage: the cluster served before the command, and its servers are now %q", s.conditions())
	}
	if s.Verb != reloads {
		return
	}
	for _, i := range before.trusted {
		if !eventually.Every(time.Second, patience, func() bool { return s.Trusted(i) }) {
			s.t.Errorf("outage: new clients refuse the server of machine %d", i)
		}
	}
}

// judgeUnity fails if two servers stay active. A deposed leader takes some seconds to notice.
func (s *scene) judgeUnity() {
	if !eventually.Every(time.Second, 30*time.Second, func() bool { return len(s.inCondition(cluster.Active)) < 2 }) {
		s.t.Fatalf("second cluster: the servers are %q", s.conditions())
	}
}

// judgeCluster checks the cluster after its repair.
func (s *scene) judgeCluster() {
	s.judgeUnity()
	for _, lapse := range s.Lapses() {
		s.t.Error(lapse)
	}
	for _, key := range s.written {
		if !slices.ContainsFunc(s.members(), func(i int) bool { return s.Stores(i, key, true) }) {
			s.t.Fatalf("destroyed write: %s is on no disk", key)
		}
	}
	if !eventually.Every(time.Second, patience, s.allServe) {
		s.t.Fatalf("dead end: following the manual has left the servers %q", s.conditions())
	}
	for _, key := range s.required {
		var found bool
		s.await("a read is answered", func() bool {
			var err error
			found, err = s.Read(s.running()[0], key)
			return err == nil
		})
		if !found {
			s.t.Fatalf("lost write: the cluster lacks %s, which a reachable node had, and nobody was told", key)
		}
	}

	// Established connections hide a wrong firewall until the next election.
	canLoseOne := len(s.running()) == len(s.members())
	if s.Verb == reloads && s.History == runs && canLoseOne && s.OtherVerb != resets {
		s.power(false, s.inCondition(cluster.Active)...)
		if !eventually.Every(time.Second, patience, s.write) {
			s.t.Errorf("outage: the cluster does not survive an election, and its servers are %q", s.conditions())
		}
	}
}
