//go:build slow

package faults

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/restore"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

const (
	stormLength = 45 * time.Second
)

// storm is what happens to a group. The group's lock guards its fields.
type storm struct {
	*group
	addFirst, balancerOnly bool // how rollouts work
	rolloutToken           string
	calm                   chan struct{} // closed when all faults are to end
	planned                chan struct{} // closed when the last event of the plan has begun
	background             sync.WaitGroup

	lastActive   *machine
	skew         time.Duration
	acknowledged []string
	backups      []backup
	backingUp    map[*machine]bool
	rolled       bool // a rollout has been started
	recorded     bool // an unfinished rollout has left the intended size in the cluster
}

type backup struct {
	archive      string
	acknowledged int // number of writes before it began
}

func scenario(t *testing.T, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	s := &storm{
		group:    newGroup(t, []int{5, 3}[seed%2], 1+random.IntN(2)),
		addFirst: random.IntN(2) == 0, balancerOnly: random.IntN(2) == 0, calm: make(chan struct{}), backingUp: map[*machine]bool{},
	}
	s.onActive("the rollout has a token", func(m *machine) error {
		var response struct {
			Auth struct {
				Token string `json:"client_token"`
			}
		}
		err := m.api.Write(t.Context(), "auth/token/create", s.token, map[string]any{"policies": []string{"strongroom-rollout"}, "no_default_policy": true}, &response)
		s.rolloutToken = response.Auth.Token
		return err
	})
	writing, stopWriting := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() { s.writeUntil(writing) })
	s.awaitWrite()
	s.awaitBackup()

	s.blow(random)
	s.settle()
	s.awaitWrite()
	stopWriting()
	writer.Wait()

	s.onActive("the writes can be listed", func(m *machine) error { return s.requireKeys("the cluster", m, s.acknowledged) })
	s.restoreNewest()
	s.locked(func() {
		summary := fmt.Sprintf("%d members, %d writes", s.size, len(s.acknowledged))
		for _, what := range slices.Sorted(maps.Keys(s.counts)) {
			summary += fmt.Sprintf(", %d %s", s.counts[what], what)
		}
		s.Summary(summary)
	})
}

// blow starts faults and actions. Most faults are followed by an action within the seconds in which autopilot knows nothing of them.
func (s *storm) blow(random *rand.Rand) {
	between := func(least, most time.Duration) time.Duration {
		return least + time.Duration(random.Int64N(int64(most-least)))
	}
	s.planned = make(chan struct{})
	close(s.planned)
	// The plan depends on the seed alone.
	var at time.Duration
	plan := func(events []event, hitsActive bool, pause time.Duration) {
		e, choice, d := events[random.IntN(len(events))], random.IntN(60), between(5*time.Second, 18*time.Second)
		previous, done := s.planned, make(chan struct{})
		s.planned = done
		time.AfterFunc(at, func() {
			defer close(done)
			active := s.active()
			<-previous
			s.locked(func() {
				s.lastActive = active
				e(s, s.choose(choice, hitsActive), d)
			})
		})
		at += pause
	}
	sometimes := func() bool { return random.IntN(4) == 0 }
	// It begins with the most dangerous moment: the cluster has just lost all the members that it can lose, and another one wants to leave.
	for range s.size / 2 {
		plan(deaths, false, 0)
	}
	at += between(100*time.Millisecond, 2*time.Second)
	plan(departures, sometimes(), between(8*time.Second, 16*time.Second))
	for at < stormLength {
		switch n := random.IntN(10); {
		case n < 5:
			for range 1 + random.IntN(s.size/2) {
				plan(memberFaults, sometimes(), between(0, time.Second))
			}
			plan(actions, sometimes(), between(0, 2*time.Second))
			plan(actions, sometimes(), between(3*time.Second, 10*time.Second))
		case n < 7:
			plan(otherFaults, false, between(0, 3*time.Second))
		default:
			plan(actions, sometimes(), between(0, 3*time.Second))
		}
	}
	time.Sleep(at)
	<-s.planned
}

// choose returns the active node or one of the others, if possible one to which nothing is happening yet. It expects the lock.
func (s *storm) choose(choice int, active bool) *machine {
	machines := slices.DeleteFunc(s.existing(), func(m *machine) bool {
		return m.fault != "" || m.leaving > 0 || m.stopped || (m == s.lastActive) != active
	})
	if len(machines) == 0 {
		machines = s.existing()
	}
	return machines[choice%len(machines)]
}

// after calls do with the group's lock after d, or when the storm ends.
func (s *storm) after(d time.Duration, do func()) {
	go func() {
		select {
		case <-time.After(d):
		case <-s.calm:
		}
		s.locked(do)
	}()
}

// settle ends all faults. Then the retirements must complete, the cluster must become whole, and a rollout that is run again must finish.
func (s *storm) settle() {
	s.locked(func() { s.note("the storm ends") })
	close(s.calm)
	s.background.Wait()
	if s.rolled {
		// The group may keep a spare whose old node has retired by itself. The rollout reports that.
		ctx, cancel := context.WithTimeout(s.t.Context(), 3*patience)
		defer cancel()
		var err error
		for again := true; again && ctx.Err() == nil; again = err != nil {
			if err = s.roll(ctx, 45*time.Second); err != nil && s.addFirst && strings.Contains(hints.Render(err), "remove the surplus") {
				err = nil
			}
		}
		if err != nil {
			s.t.Fatalf("a rollout does not finish although nothing fails any more: %v", err)
		}
	}
	s.awaitHealthy()
}

// writeUntil writes to one machine after the other.
func (s *storm) writeUntil(ctx context.Context) {
	for n := 0; ctx.Err() == nil; n++ {
		var m *machine
		s.locked(func() { machines := s.existing(); m = machines[n%len(machines)] })
		if m == nil {
			return
		}
		key := fmt.Sprint(n)
		limited, cancel := context.WithTimeout(ctx, time.Second)
		if m.api.Write(limited, "kv/"+key, s.token, map[string]int{"n": n}, nil) == nil {
			s.locked(func() { s.acknowledged = append(s.acknowledged, key) })
		}
		cancel()
		time.Sleep(100 * time.Millisecond)
	}
}

func (s *storm) awaitWrite() {
	var before, now int
	s.locked(func() { before = len(s.acknowledged) })
	eventually.Succeeds(s.t, "the cluster accepts a write", patience, func() error {
		if s.locked(func() { now = len(s.acknowledged) }); now == before {
			return errors.New("none is acknowledged")
		}
		return nil
	})
}

func (s *storm) awaitBackup() {
	s.onActive("there is a first backup", func(m *machine) (err error) {
		s.locked(func() {
			if s.lastActive = m; len(s.backups) == 0 {
				backUp(s, m, 0)
				err = errors.New("none is stored")
			}
		})
		return err
	})
}

// requireKeys fails the test if a server lacks one of the keys.
func (s *storm) requireKeys(where string, m *machine, want []string) error {
	have, err := keys(s.t.Context(), m, s.token)
	if lost := slices.DeleteFunc(slices.Clone(want), func(key string) bool { return slices.Contains(have, key) }); err == nil && len(lost) > 0 {
		s.t.Errorf("%s has lost %d of %d acknowledged writes: %s", where, len(lost), len(want), lost)
	}
	return err
}

// restoreNewest loses the whole cluster, and restores the newest backup into a new one.
func (s *storm) restoreNewest() {
	var m *machine
	var newest backup
	s.locked(func() {
		for _, b := range s.backups {
			if _, err := os.Stat(b.archive); err != nil {
				s.t.Errorf("a backup is gone long before its retention ends: %v", err)
			}
		}
		newest = slices.MaxFunc(s.backups, func(a, b backup) int { return cmp.Compare(a.acknowledged, b.acknowledged) })
		s.desired = 0
		for _, old := range s.existing() {
			old.destroy()
		}
		m = s.create(newRoot)
		m.startServer()
	})
	token := s.initialize(m)
	options := restore.Options{
		Archive: newest.archive, Identities: []age.Identity{s.key}, Address: m.url(8200), Token: reference.NewSecret(token), Patience: time.Minute,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(s.ca.PEM), ServerName: clusterHost}},
	}
	_, err := restore.Run(s.t.Context(), options)
	if err != nil && strings.Contains(hints.Render(err), "no result within") {
		// Vault 1.21 deadlocks if it stops its autopilot in the middle of an update. This is the remedy of the manual.
		s.locked(func() {
			s.count("servers that hung in a restore")
			_ = m.server.Kill()
			m.startServer()
		})
		_, err = restore.Run(s.t.Context(), options)
	}
	if err != nil {
		s.t.Fatalf("the newest backup does not restore: %v", err)
	}
	s.onActive("the restored writes can be listed", func(m *machine) error {
		return s.requireKeys("the newest backup", m, s.acknowledged[:newest.acknowledged])
	})
}
