package mistakes

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// Each seed is a series of ceremonies, with mistakes and accidents between and within their steps.
func TestMistakesOfKeyHolders(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(1000))
	_, admin := newAdmin(t)
	for _, seed := range testsuite.Seeds(t, seedsVariable, testsuite.Choose("1-2", "1-12")) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			directory := inMemory(t)
			synctest.Test(t, func(t *testing.T) {
				s := newKeyScene(t, seed, directory, admin)
				for range 16 {
					s.drawEvent()()
					s.judgeShares()
				}
				s.nextMorning()
				s.cutPowerWithinRekeys()
			})
		})
	}
}

// keyScene is a story of key holders in the model. A machine of another cluster runs beside it.
type keyScene struct {
	*scene
	model   *model
	keys    *ledger
	random  *rand.Rand
	purpose keyshares.Purpose
	people  []person
	foreign []keyshares.Envelope // the shares that the first holders have of the other cluster
	opened  sync.Map             // the secrets, by the ids of their envelopes
}

func newKeyScene(t *testing.T, seed uint64, directory string, admin pki.Pair) *keyScene {
	random := rand.New(rand.NewPCG(seed, 53))
	told := story{Voters: 3, Shamir: random.IntN(4) > 0, Mistake: wrongCluster, CutOff: nobody, Broken: nobody}
	told.Namesake = told.Shamir && random.IntN(2) == 0 // Only a server can tell the first recovery keys of namesakes apart.
	keys := &ledger{ceremonies: map[string]*ceremony{}, seen: map[string]raftdata.SeenKeys{}}
	s := &keyScene{model: newModel(t, told, seed, directory, admin), keys: keys, random: random}
	s.scene = newScene(t, s.model, told)
	s.purpose = pick(random, keyshares.Rekey, keyshares.Rekey, keyshares.Rekey, keyshares.GenerateRoot)
	for _, name := range []string{"alice", "bob", "carol", "dave"} {
		s.people = append(s.people, person{keyScene: s, name: name, key: must.Get(agekey.Generate()),
			folder: keyshares.Folder(filepath.Join(directory, name)), session: s.Session(s.entries()), reading: func() {}})
	}
	s.model.change(func() {
		s.model.keys = s.keys
		s.foreign = s.bootstrap(s.model.machines[s.stranger()])
		founder := s.model.machines[0]
		for _, e := range s.bootstrap(founder) {
			must.NoError(t, keyshares.Kept(founder.root).Put(e))
		}
	})
	s.cutPowerOf(append(s.members(), s.stranger())...)
	return s
}

func (s *keyScene) bootstrap(m *machine) (all []keyshares.Envelope) {
	set := s.keys.newSet(m.data.cluster, "", 2, 3)
	roster := s.rosterOf(2, 0, 1, 2)
	for i, h := range roster.Holders {
		e := keyshares.Envelope{Cluster: m.clusterName, Node: m.id, What: "share " + h.Name, Kind: keyshares.RecoveryKey,
			Recipient: h.Key, Threshold: roster.Threshold, Holders: roster.Holders, Storage: set.digest(), Made: time.Now()}
		if s.Shamir {
			e.Kind = keyshares.UnsealKey
		}
		all = append(all, must.Get(e.Encrypt([]byte(set.shares[i]))))
	}
	return all
}

func (s *keyScene) rosterOf(threshold int, people ...int) keyshares.Roster {
	r := keyshares.Roster{Threshold: threshold}
	for _, i := range people {
		r.Holders = append(r.Holders, keyshares.Holder{Name: s.people[i].name, Key: s.people[i].key.Recipient().String()})
	}
	return r
}

func (s *keyScene) drawRoster() keyshares.Roster {
	order := s.random.Perm(len(s.people))
	if s.purpose == keyshares.GenerateRoot {
		return s.rosterOf(1, order[0])
	}
	return s.rosterOf(pick(s.random, 2, 2, 2, 3), order[:3]...)
}

func (s *keyScene) anybody() person { return pick(s.random, s.people...) }

// nextStep returns a command that brings the ceremony forward.
func (s *keyScene) nextStep() (person, string, act) {
	m, err := s.anybody().meet(s.t.Context())
	switch {
	case err != nil:
		return s.anybody(), "unseal", person.unseal
	case m.Running == nil:
		return s.anybody(), "start", starting(s.drawRoster())
	case m.Running.Stage == keyshares.Foreign:
		return s.anybody(), "cancel", person.cancel
	}
	present := look(s.model, s.machineAt(m.Active.Address), (*machine).requires)
	for _, i := range s.random.Perm(len(s.people)) {
		p := s.people[i]
		isHolder := p.ownsOneOf(present.shares)
		if m.Running.Stage == keyshares.Proving {
			isHolder = m.Running.For.KeyOf(p.name) != ""
		}
		if isHolder && !slices.Contains(m.Running.Tally.Given, p.name) {
			return p, "approve", person.approve
		}
	}
	return s.anybody(), "fetch", person.fetch
}

func (s *keyScene) step() error {
	p, what, command := s.nextStep()
	return p.does(s.t.Context(), what, command)
}

// revive starts all machines, and has the holders unseal them.
func (s *keyScene) revive() {
	s.power(true, s.except(s.running())...)
	for range 6 {
		if s.allServe() {
			return
		}
		time.Sleep(2 * bootTime)
		for _, i := range s.random.Perm(len(s.people)) {
			if len(s.inCondition(cluster.AwaitsKeys)) > 0 {
				_ = s.people[i].does(s.t.Context(), "fetch", person.fetch)
				_ = s.people[i].does(s.t.Context(), "unseal", person.unsealCalmly)
			}
		}
	}
}

// nextMorning requires that rested people finish a ceremony, and then get through a power cut.
func (s *keyScene) nextMorning() {
	s.logf("the next morning")
	s.revive()
	for _, p := range s.people {
		must.NoError(s.t, p.does(s.t.Context(), "fetch", person.fetch))
	}
	var last string
	for steps := 0; last == "" || !s.ceremony(last).finished; steps++ {
		if steps == 12 {
			s.t.Fatal("dead end: the holders cannot finish a ceremony")
		}
		last = s.current().id
		_ = s.step() // A wrong share of the night before may still spoil one round.
	}
	s.cutPowerOf(s.members()...)
	s.revive()
	s.await("the holders have unsealed all members", s.allServe)
	s.judgeShares()
}
