package mistakes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// model is a site on the simulated clock of testing/synctest. The client, the operations on the nodes, the rule of the
// quorum and the trials are the real ones.
type model struct {
	story
	t         *testing.T
	directory string
	admin     pki.Pair
	running   sync.WaitGroup

	mu            sync.Mutex
	random        *rand.Rand
	machines      []*machine
	locks         map[string]lockEntry // by the id of the cluster
	ids           int                  // how many node ids were made
	validCerts    bool
	loginsExpired bool
	recovered     bool // any machine
	lapses        []string
	keys          *ledger // nil: the story has no key holders, and the model unseals in their place
}

func newModel(t *testing.T, told story, seed uint64, directory string, admin pki.Pair) *model {
	s := &model{story: told, t: t, directory: directory, admin: admin, random: rand.New(rand.NewPCG(seed, 0)),
		locks: map[string]lockEntry{}, validCerts: true}
	for i := range s.stranger() + 1 {
		m := &machine{site: s, number: i, root: filepath.Join(directory, fmt.Sprint(i)), host: fmt.Sprint("192.0.2.", 10+i),
			clusterName: "prod", heartbeats: map[string]heartbeat{}}
		if s.uses(upgrades) {
			m.installSlots()
		}
		s.machines = append(s.machines, m)
	}
	s.found("ours", s.machines[:s.Voters])
	if s.Mistake == wrongCluster {
		stranger := s.machines[s.stranger()]
		if !s.Namesake {
			stranger.clusterName = "test"
		}
		s.found("theirs", []*machine{stranger})
	}

	s.running.Go(func() {
		for ; t.Context().Err() == nil; time.Sleep(time.Second) {
			s.change(s.tick)
		}
	})
	t.Cleanup(func() {
		s.change(func() {
			for _, m := range s.machines {
				m.powerOff()
			}
		})
		s.running.Wait()
	})
	time.Sleep(time.Minute)
	return s
}

// found makes machines the voters of a new cluster.
func (s *model) found(id string, voters []*machine) {
	var members []raftdata.Peer
	for _, m := range voters {
		must.NoError(s.t, m.configure())
		members = append(members, raftdata.Peer{ID: m.id, Address: m.raftAddress()})
	}
	for _, m := range voters {
		m.data = data{cluster: id, term: 1, log: []entry{{term: 1}}, members: members}
		m.powerOn()
	}
}

func (s *model) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// look returns something about a machine.
func look[T any](s *model, i int, at func(*machine) T) T {
	s.mu.Lock()
	defer s.mu.Unlock()
	return at(s.machines[i])
}

func (s *model) at(host string) *machine {
	for _, m := range s.machines {
		if m.host == host {
			return m
		}
	}
	return nil
}

func (s *model) latency() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Millisecond + time.Duration(s.random.Int64N(int64(50*time.Millisecond)))
}

func (s *model) lapse(format string, args ...any) {
	if lapse := fmt.Sprintf(format, args...); !slices.Contains(s.lapses, lapse) {
		s.lapses = append(s.lapses, lapse)
	}
}

func (s *model) Kill(i int) { s.change(s.machines[i].powerOff) }

func (s *model) Start(i int) {
	s.change(func() {
		if !s.machines[i].on() {
			s.machines[i].powerOn()
		}
	})
}

func (s *model) Move() {
	s.change(func() {
		for _, m := range s.machines[:s.stranger()] {
			m.host = fmt.Sprint("192.0.2.", 110+m.number)
		}
	})
}

func (s *model) Impair(cutOff, broken int) {
	s.change(func() {
		for i, m := range s.machines {
			m.cutOff = i == cutOff
			m.broken = i == broken
		}
	})
}

func (s *model) AllowLogins(allowed bool) { s.change(func() { s.loginsExpired = !allowed }) }

func (s *model) Publish(valid bool) { s.change(func() { s.validCerts = valid }) }

func (s *model) File(m mistake) []byte { return []byte(m) }

func (s *model) Session(nodes []nodeclient.Entry) *nodeclient.Session {
	directory, err := os.MkdirTemp(s.directory, "context")
	must.NoError(s.t, err)
	session := openSession(s.t, directory, s.admin, s.admin.Certificate, nodes)
	session.Transport = transport(s.operatorAPI)
	session.Connect = func(_ context.Context, e link.Endpoint) link.Link { return s.connect(nil, e) }
	return session
}

func (s *model) Address(i int) string {
	return look(s, i, func(m *machine) string { return m.host + ":9811" })
}

func (s *model) NodeID(i int) string { return look(s, i, func(m *machine) string { return m.id }) }

func (s *model) Write(i int, key string) bool {
	return look(s, i, func(m *machine) bool { return m.isLeader() && m.commit(key) })
}

func (s *model) Read(i int, key string) (bool, error) {
	if !s.Condition(i).Serves() {
		return false, errors.New("the server does not serve")
	}
	return s.Stores(i, key, false), nil
}

func (s *model) Stores(i int, key string, copies bool) bool {
	return look(s, i, func(m *machine) bool {
		return m.data.stores(key) || copies && slices.ContainsFunc(m.copies, func(c data) bool { return c.stores(key) })
	})
}

func (s *model) Condition(i int) cluster.Condition { return look(s, i, (*machine).condition) }

func (s *model) Trusted(i int) bool {
	return look(s, i, func(m *machine) bool { return m.server != nil && m.server.validCert })
}

func (s *model) Starts(i int) int { return look(s, i, func(m *machine) int { return m.starts }) }

func (s *model) Lapses() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.lapses)
}

func (s *model) Slack() time.Duration { return 0 }
