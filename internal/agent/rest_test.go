package agent

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type unsealedMember struct{}

func (unsealedMember) HasToken() bool                 { return true }
func (unsealedMember) Unsealed(context.Context) error { return nil }
func (unsealedMember) Keep(context.Context) error     { return nil }

func TestAnyKnownChangeEndsTheRestOfASlowNode(t *testing.T) {
	for name, change := range map[string]func(*machine){
		"a notification": func(m *machine) { m.agent.add("mounts") },
		"a new server":   func(m *machine) { m.vault.Started++ },
		"an unseal":      func(m *machine) { m.agent.Member = unsealedMember{} },
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newMachine(t)
			m.gateSays(check.Pass)
			m.vault.Active = "active"
			verify := m.agent.Verify
			m.agent.Verify = func(ctx context.Context, stage control.Stage) (*report.Document, error) {
				time.Sleep(3 * time.Second)
				return verify(ctx, stage)
			}
			m.tick()
			m.tick()
			m.expect("the node rests", len(m.judged) == 1)
			change(m)
			m.tick()
			m.expect(name+" ends the rest", len(m.judged) == 2)
		})
	}
}

func TestNewMemberIsVerifiedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		m.gateSays(check.Pass)
		m.vault.Active = "active"
		a := m.agent
		a.joined = make(chan struct{}, 1)
		a.material = newRenewable("", "", a.Log, a.Exporter.SetTLSExpiry)
		go a.loop(t.Context(), nil)
		for range 2 {
			time.Sleep(time.Second)
			a.reportJoin(cluster.Status{State: cluster.Ready})
		}
		synctest.Wait()
		m.expect("the join causes one more verification", len(m.judged) == 2)
	})
}

func TestOverloadedAgentLeavesHalfOfTheProcessorToAStartingServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		m.gateSays(check.Pass)
		m.vault.Active = "activating"
		a := m.agent
		a.material = newRenewable("", "", a.Log, a.Exporter.SetTLSExpiry)
		verify := a.Verify
		a.Verify = func(ctx context.Context, stage control.Stage) (*report.Document, error) {
			<-ctx.Done()
			return verify(ctx, stage)
		}
		go a.loop(t.Context(), nil)
		const watched = 20 * verifyTimeout
		for range watched / time.Second {
			time.Sleep(time.Second)
			synctest.Wait()
			must.NoError(t, a.alive())
		}
		if n := len(m.judged); n < 8 || n > 10 {
			t.Errorf("%d verifications have each taken a twentieth of the time", n)
		}
	})
}

// Two verifications can follow each other, and together they may take longer than the watchdog allows.
func TestEachVerificationThatEndsNotifiesTheWatchdog(t *testing.T) {
	m := newMachine(t)
	var states []string
	m.agent.Notify = func(state string) error {
		states = append(states, state)
		return nil
	}
	m.agent.verify(t.Context(), control.StageRun)
	m.expect("the watchdog is notified", slices.Contains(states, "WATCHDOG=1"))
}
