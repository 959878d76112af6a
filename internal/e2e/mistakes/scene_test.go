package mistakes

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// patience is for whatever has to happen, on a machine that may be very busy.
const patience = 4 * time.Minute

// scene is one story on one site.
type scene struct {
	site
	story
	t       *testing.T
	began   time.Time
	watcher *nodeclient.Session // of the test itself

	mu       sync.Mutex
	log      []string
	off      map[int]bool
	written  []string // the keys whose writes were acknowledged
	required []string // those of them that the cluster must still return
}

func newScene(t *testing.T, place site, told story) *scene {
	s := &scene{site: place, story: told, t: t, began: time.Now(), watcher: place.Session(nil), off: map[int]bool{}}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s\n%s", told, strings.Join(s.log, "\n"))
		}
	})
	return s
}

// play runs a story, and returns the error of its command.
func play(t *testing.T, place site, told story) error {
	s := newScene(t, place, told)
	s.stage()
	before := s.observe()
	err := s.act()
	if err != nil {
		s.judgeFailure(err)
	}
	s.judgeCommand(before)
	s.repair()
	s.judgeCluster()
	return err
}

func (s *scene) logf(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.log = append(s.log, fmt.Sprintf("%6.1f ", time.Since(s.began).Seconds())+fmt.Sprintf(format, args...))
}

func (s *scene) await(what string, isTrue func() bool) {
	s.t.Helper()
	if !eventually.Every(time.Second, patience, isTrue) {
		s.t.Fatalf("after %s it is not true that %s; the servers are %q", patience, what, s.conditions())
	}
}

func (s *scene) conditions() (all []cluster.Condition) {
	for _, i := range s.members() {
		all = append(all, s.Condition(i))
	}
	return all
}

// running returns the members that have power.
func (s *scene) running() []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(s.members(), func(i int) bool { return s.off[i] })
}

// inCondition returns the running members whose servers are in one of the conditions.
func (s *scene) inCondition(conditions ...cluster.Condition) []int {
	return slices.DeleteFunc(s.running(), func(i int) bool { return !slices.Contains(conditions, s.Condition(i)) })
}

func (s *scene) allServe() bool {
	return len(s.inCondition(cluster.Active, cluster.Standby)) == len(s.running())
}

func (s *scene) power(on bool, machines ...int) {
	for _, i := range machines {
		s.logf("machine %d has power: %t", i, on)
		if on {
			s.Start(i)
		} else {
			s.Kill(i)
		}
		s.mu.Lock()
		s.off[i] = !on
		s.mu.Unlock()
	}
}

func (s *scene) except(machines []int) []int {
	return slices.DeleteFunc(s.members(), func(i int) bool { return slices.Contains(machines, i) })
}

func (s *scene) machineAt(address string) int {
	return slices.IndexFunc(s.members(), func(i int) bool { return s.Address(i) == address })
}

// write reports whether an active node has acknowledged one more write.
func (s *scene) write() bool {
	for _, i := range s.inCondition(cluster.Active) {
		key := fmt.Sprintf("key-%d-end", time.Since(s.began))
		if s.Write(i, key) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.written = append(s.written, key)
			s.required = append(s.required, key)
			return true
		}
	}
	return false
}

func (s *scene) writeSome() {
	for range 3 {
		s.await("the cluster acknowledges a write", s.write)
		time.Sleep(100 * time.Millisecond)
	}
}

// requireOnlyWritesOf lets the cluster go on without the writes that none of these machines stores.
func (s *scene) requireOnlyWritesOf(machines ...int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.required = slices.DeleteFunc(s.required, func(key string) bool {
		return !slices.ContainsFunc(machines, func(i int) bool { return i != nobody && s.Stores(i, key, false) })
	})
}

// stage brings the cluster into the state of the story.
func (s *scene) stage() {
	s.off[s.newcomer()] = true
	s.writeSome()
	s.power(false, s.Stale...)
	s.writeSome()
	if s.Newcomer {
		s.power(true, s.newcomer())
		s.await("the newcomer has joined", s.allServe)
	}
	if s.History == runs {
		s.power(true, s.Stale...)
		s.await("the stale members have returned", s.allServe)
		s.power(false, s.Off...)
		s.writeSome()
	} else {
		s.stageOutage()
	}

	isBroken := slices.Contains(s.running(), s.Broken)
	s.Impair(s.CutOff, s.Broken)
	if isBroken {
		s.power(false, s.Broken)
		s.power(true, s.Broken)
	}
	s.awaitNodes()
	if s.History != runs || s.CutOff != nobody || isBroken {
		time.Sleep(20 * time.Second) // The servers elect a leader if they can, or find that they have none.
	}
}

func (s *scene) stageOutage() {
	s.power(false, s.members()...)
	if s.History == moved {
		s.Move()
	}
	s.power(true, s.except(s.Off)...)
	s.requireOnlyWritesOf(s.running()...)
	if s.History != wasRebuilt {
		return
	}
	s.awaitNodes()
	_, err := s.run(s.t.Context(), command{verb: recovers, session: s.Session(s.entries())})
	must.NoError(s.t, err)
	s.writeSome()
	s.stageComeback()
}

// stageComeback switches on the members that the recovery has left out. They must end up with their servers down.
func (s *scene) stageComeback() {
	recovered := s.running()
	if s.Comeback != besideRecovered {
		s.await("the recovered members serve", s.allServe)
		s.power(false, recovered...)
	}
	s.power(true, s.Off...)
	if s.Comeback == beforeRecovered {
		s.awaitNodes()
		time.Sleep(30 * time.Second) // Nobody can tell them about the recovery yet, so they elect a leader.
	}
	if s.Comeback != besideRecovered {
		s.power(true, recovered...)
	}
	s.awaitNodes()
	s.await("only the recovered members serve", func() bool {
		return slices.Equal(s.inCondition(cluster.Active, cluster.Standby), recovered) && len(s.inCondition(cluster.Down)) == len(s.Off)
	})
	s.writeSome()
}

// awaitNodes waits until the operator's API of each running member answers from a configured node.
func (s *scene) awaitNodes() {
	for _, i := range s.running() {
		nodes, err := s.watcher.Nodes(s.Address(i))
		must.NoError(s.t, err)
		s.await(fmt.Sprint("machine ", i, " answers"), func() bool {
			status, err := nodeclient.Status(s.t.Context(), nodes[0])
			return err == nil && status.Cluster != ""
		})
	}
}

// entries returns the nodes of a context that is right.
func (s *scene) entries() (all []nodeclient.Entry) {
	for _, i := range s.members() {
		all = append(all, nodeclient.Entry{Address: s.Address(i), NodeID: s.NodeID(i)})
	}
	return all
}

// act runs the command of the story with its mistake, and returns its error.
func (s *scene) act() error {
	ctx := s.t.Context()
	c := s.mistaken(s.commandFor(s.Verb))
	switch s.Mistake {
	case interruption:
		first, interrupt := context.WithCancel(ctx)
		defer interrupt()
		_, _ = s.run(first, s.atMoment(c, func(string) { interrupt() }))
	case powerCut:
		_, _ = s.run(ctx, s.atMoment(c, func(address string) {
			s.power(false, s.machineAt(address))
			s.power(true, s.machineAt(address))
		}))
		s.awaitNodes()
	case secondOperator:
		return s.runWithSecondOperator(c)
	}
	changes, err := s.run(ctx, c)
	if err == nil {
		s.judgeSuccess(c, changes)
	}
	return err
}

// commandFor returns a verb as the manual has it.
func (s *scene) commandFor(v verb) command {
	c := command{verb: v, session: s.Session(s.entries())}
	switch v {
	case resets:
		ailing := append(s.inCondition(cluster.Down, cluster.Leaderless), s.running()...)
		c.node = s.Address(ailing[0])
	case reloads:
		c.file = s.File(s.Mistake)
	}
	return c
}

// mistaken adds the mistake of the story to a command, or to the world in which it runs.
func (s *scene) mistaken(c command) command {
	aimAt := func(machine int) {
		if c.verb == recovers {
			c.keep = s.Address(machine)
		} else {
			c.node = s.Address(machine)
		}
	}
	entries := s.entries()
	switch s.Mistake {
	case wrongMember:
		aimAt(s.Victim)
	case wrongCluster:
		aimAt(s.stranger())
		c.session = s.Session(append(entries, nodeclient.Entry{Address: s.Address(s.stranger())}))
	case onlyOneNode:
		c.node = s.Address(s.Victim)
	case wrongImage:
		c.bad = true
	case expiredCert:
		s.Publish(false)
	case expiredLogin:
		s.AllowLogins(false)
		c.asking = sync.OnceFunc(func() { s.power(false, s.Victim) }) // The client has just seen it serve.
	case nameServerDown:
		_, port, _ := net.SplitHostPort(s.Address(s.Victim))
		entries[s.Victim].Address = net.JoinHostPort("vault.example.net", port)
		c.session = s.Session(entries)
	case lostContext:
		known := s.running()[s.Victim%len(s.running())]
		c.session = s.Session([]nodeclient.Entry{{Address: s.Address(known)}})
		if s.History == moved { // Nothing tells the client where the others are.
			s.requireOnlyWritesOf(known)
		}
	}
	return c
}

// atMoment has something happen when a node speaks for the story's Moment-th time.
func (s *scene) atMoment(c command, happen func(address string)) command {
	var sentences atomic.Int32
	c.progress = func(address string) {
		if int(sentences.Add(1)) == s.Moment {
			happen(address)
		}
	}
	return c
}

// runWithSecondOperator runs two commands at once. Their success is not judged, since each changes what the other saw.
func (s *scene) runWithSecondOperator(c command) error {
	other := s.commandFor(s.OtherVerb)
	if s.OtherVerb == recovers {
		other.keep = s.Address(s.Victim)
	} else {
		other.node = s.Address(s.Victim)
	}
	c.reading = s.Delays[0]
	other.reading = s.Delays[1]
	var operators sync.WaitGroup
	operators.Go(func() { _, _ = s.run(s.t.Context(), other) })
	_, err := s.run(s.t.Context(), c)
	operators.Wait()
	return err
}

// repair is the next morning. The causes are removed, and a rested operator follows the manual and the hints.
func (s *scene) repair() {
	s.logf("the next morning")
	s.Impair(nobody, nobody)
	if s.Mistake == expiredCert {
		s.Publish(true)
	}
	if slices.Contains(s.running(), s.Broken) {
		s.power(false, s.Broken)
		s.power(true, s.Broken)
	}
	if s.Mistake == expiredLogin {
		s.power(true, s.Victim)
		s.AllowLogins(true)
	}
	s.awaitNodes()
	if s.Mistake == wrongSeal || s.Mistake == wrongFirewall {
		// A node keeps a wrong file if its server did not work before either.
		for _, i := range s.inCondition(cluster.Down, cluster.Leaderless) {
			_, _ = s.run(s.t.Context(), command{verb: reloads, session: s.Session(s.entries()), node: s.Address(i), forget: true})
		}
	}
	for range 4 {
		if eventually.Every(time.Second, 30*time.Second, s.allServe) {
			return
		}
		s.judgeUnity()
		c := s.commandFor(recovers)
		_, err := s.run(s.t.Context(), c)
		actives := s.inCondition(cluster.Active)
		switch {
		case err == nil || len(actives) == 0:
		case strings.Contains(hints.Render(err), "hint: --keep"):
			c.keep = s.Address(actives[0])
			_, _ = s.run(s.t.Context(), c)
		default:
			s.resetStragglers()
		}
	}
}

// resetStragglers resets the nodes that cannot follow the active node, such as one that was removed.
func (s *scene) resetStragglers() {
	for _, i := range s.inCondition(cluster.Removed, cluster.Leaderless) {
		_, _ = s.run(s.t.Context(), command{verb: resets, session: s.Session(s.entries()), node: s.Address(i)})
	}
}
