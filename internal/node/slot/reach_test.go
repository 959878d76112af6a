package slot

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// awaitCounts waits for an operator until a deadline. The API reports the counts one after the other, and the last
// one lasts.
func (m *machine) awaitCounts(counts ...uint64) error {
	ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
	defer cancel()
	asked := 0
	return m.AwaitOperator(ctx, m.log, func() uint64 {
		asked++
		return counts[min(asked, len(counts))-1]
	})
}

// passGate writes the report of a gate that has passed, and returns its path.
func (m *machine) passGate() string {
	const path = "/run/hostcheck/report.json"
	var text bytes.Buffer
	must.NoError(m.t, report.WriteJSON(&text, &report.Document{Schema: report.Schema, Stage: control.StageBoot, Verdict: check.Pass,
		Controls: []report.Control{{ID: "memory-swap-off", Severity: control.Must, Stage: control.StageBoot, Outcome: control.Pass}}}))
	m.put(path, text.String())
	return path
}

func TestTrialThatNobodyReachesFallsBackAndSaysSo(t *testing.T) {
	for name, end := range map[string]func(*machine){
		"the deadline passes":         func(m *machine) { must.NoError(m.t, m.GiveUp(m.log, m.Reason(m.passGate()))) },
		"somebody resets the machine": func(*machine) {},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newMachine(t)
				must.NoError(m.t, m.arm(next, "1.22.0", false))
				must.NoError(m.t, m.boot(next))
				if err := m.awaitCounts(0); !errors.Is(err, errNotReached) {
					t.Fatalf("the wait has ended with %v", err)
				}
				if err := m.Accept(m.log); !errors.Is(err, errNotReached) || m.has(acceptedMark) {
					t.Fatalf("the server may start: %v", err)
				}
				end(m)
				must.NoError(m.t, m.boot(old))
				must.NoError(m.t, m.Accept(m.log)) // The newer server has not opened the data.
				if f := m.state().Failure(next.RootHash); f == nil || f.Reason != notReached || !f.Unattended {
					t.Errorf("the failure is %+v", f)
				}
			})
		})
	}
}

func TestOnlyARequestAfterTheGateMakesATrialPermanent(t *testing.T) {
	for _, tt := range []struct {
		name      string
		counts    []uint64
		permanent bool
	}{
		{"the first request comes late", []uint64{0, 0, 0, 1}, true},
		{"the requests have ended before the gate", []uint64{7}, false},
		{"the API has stopped", []uint64{7, 7, 0}, false},
		{"the API has started again", []uint64{7, 0, 1}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newMachine(t)
			must.NoError(m.t, m.arm(next, "1.22.0", false))
			must.NoError(m.t, m.boot(next))
			err := errors.Join(m.awaitCounts(tt.counts...), m.Accept(m.log))
			if permanent := m.load() == next.RootHash; permanent != tt.permanent || (err == nil) != tt.permanent {
				t.Errorf("%s: permanent is %t, with the error %v", tt.name, permanent, err)
			}
		})
	}
}

func TestPermanentImageWaitsForNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		m.upgrade(next, "1.22.0")
		must.NoError(m.t, m.boot(next))
		must.NoError(m.t, m.awaitCounts(0))
		must.NoError(m.t, m.Accept(m.log))

		must.NoError(m.t, m.arm(imageOf(3), "1.22.0", false)) // The trial of another image is not its own.
		must.NoError(m.t, m.awaitCounts(0))
		must.NoError(m.t, m.Accept(m.log))
	})
}
