package host_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// agent runs checks against a server with a sparing API, by a clock of its own.
type agent struct {
	*vault
	t    *testing.T
	now  time.Time
	open func() *host.LiveHost
}

func newAgent(t *testing.T) *agent {
	a := &agent{vault: unsealed(), t: t, now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
	a.open = member(t, a.vault, "hvs.agent", func() time.Time { return a.now })
	a.activeSince(a.now.Add(-time.Hour))
	a.metrics(3, "")
	return a
}

func (a *agent) answer(path, text string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.answers[path] = text
}

func (a *agent) activeSince(at time.Time) {
	a.answer("sys/leader", fmt.Sprintf(`{"ha_enabled":true,"is_self":true,"active_time":%q,"raft_committed_index":900000}`, at.Format(time.RFC3339Nano)))
}

func (a *agent) standby() { a.answer("sys/leader", `{"ha_enabled":true,"is_self":false}`) }

func (a *agent) metrics(leases int, more string) {
	a.answer("sys/metrics", fmt.Sprintf("# TYPE prod_core_check_token summary\nprod_core_check_token_count 17\n"+
		"# TYPE prod_expire_num_leases gauge\nprod_expire_num_leases %g\n%s", float64(leases), more))
}

// tokens replaces all tokens by n without the policy root.
func (a *agent) tokens(n int) {
	var keys []string
	for i := range n {
		keys = append(keys, fmt.Sprintf(`"a%d"`, i))
		a.answer(fmt.Sprintf("auth/token/lookup-accessor a%d", i), `{"data":{"policies":["default"]}}`)
	}
	a.answer("auth/token/accessors", `{"data":{"keys":[`+strings.Join(keys, ",")+`]}}`)
}

// run runs the checks once a minute for some time, and returns the last result of the search for root tokens.
func (a *agent) run(d time.Duration) (tokens host.Tokens, err error) {
	for range max(d/time.Minute, 1) {
		h := a.open()
		_, _ = h.AuditDevices(a.t.Context())
		_, _ = h.Autopilot(a.t.Context())
		tokens, err = h.Tokens(a.t.Context())
		a.now = a.now.Add(time.Minute)
	}
	return tokens, err
}

func (a *agent) expectAsked(path string, least, most int) {
	a.t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	n := len(a.asked)
	a.asked = slices.DeleteFunc(a.asked, func(p string) bool { return p == path })
	if n -= len(a.asked); n < least || n > most {
		a.t.Errorf("%s was requested %d times, want %d to %d", path, n, least, most)
	}
}

func TestManyTokensAreNeverListedAndNeverPass(t *testing.T) {
	for name, c := range map[string]struct {
		metrics string
		roots   int
	}{
		"no sign of a root token":   {},
		"root tokens with a lease":  {`prod_token_count_by_policy{namespace="root",policy="root"} 2` + "\n", 2},
		"other policies":            {`prod_token_count_by_policy{namespace="root",policy="default"} 2` + "\n", 0},
		"a generated root token":    {"prod_token_create_root 1\n", 1},
		"counted, and all are many": {"# TYPE prod_token_count gauge\nprod_token_count{namespace=\"root\"} 99000\n", 0},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAgent(t)
			a.metrics(1_000_000, c.metrics)
			tokens, err := a.run(time.Hour)
			if len(tokens.Roots) != c.roots || c.roots == 0 && (err == nil || !strings.Contains(err.Error(), "more than 5000 tokens")) {
				t.Errorf("%+v, %v", tokens, err)
			}
			a.expectAsked("auth/token/accessors", 0, 0)
			a.expectAsked("sys/metrics", 24, 28) // 12 of them are for the audit devices
		})
	}
}

func TestLeasesOfSecretsDoNotPreventTheSearch(t *testing.T) {
	a := newAgent(t)
	a.metrics(80_000, "# TYPE prod_token_count gauge\nprod_token_count{namespace=\"root\"} 3\n")
	if tokens, err := a.run(0); err != nil || !slices.Equal(tokens.Roots, []string{"root"}) {
		t.Errorf("%+v, %v", tokens, err)
	}
}

func TestRootTokenIsFollowedWhileTheClusterGrows(t *testing.T) {
	a := newAgent(t)
	_, _ = a.run(0)
	a.metrics(100_000, "")
	if tokens, err := a.run(10 * time.Minute); err != nil || !slices.Equal(tokens.Roots, []string{"root"}) {
		t.Errorf("while it is valid: %+v, %v", tokens, err)
	}
	a.answer("auth/token/lookup-accessor one", `400 {"errors":["invalid accessor"]}`)
	if tokens, err := a.run(6 * time.Minute); err == nil {
		t.Errorf("after its revocation: %+v", tokens)
	}
}

func TestExpensiveSearchIsRepeatedOnlyForAReason(t *testing.T) {
	a := newAgent(t)
	a.tokens(200) // 600 KB of audit log
	if tokens, err := a.run(time.Hour); err != nil || tokens.Count != 200 || len(tokens.Roots) != 0 {
		t.Fatalf("%+v, %v", tokens, err)
	}
	a.expectAsked("auth/token/accessors", 1, 1)
	a.answer("auth/token/accessors", `{"data":{"keys":["a0","one"]}}`)
	a.metrics(2, "prod_token_create_root 1\n")
	if tokens, err := a.run(6 * time.Minute); err != nil || len(tokens.Roots) != 1 {
		t.Errorf("after the creation of a root token: %+v, %v", tokens, err)
	}
	a.tokens(300)
	if tokens, err := a.run(10 * time.Minute); err != nil || len(tokens.Roots) != 0 {
		t.Errorf("after its revocation: %+v, %v", tokens, err)
	}
	a.answer("auth/token/accessors", `{"data":{"keys":["a0","one"]}}`)
	a.activeSince(a.now.Add(-2 * time.Minute))
	if tokens, err := a.run(0); err != nil || len(tokens.Roots) != 1 {
		t.Errorf("after another server was active: %+v, %v", tokens, err)
	}
}

func TestNewActiveNodeWaitsForItsLeases(t *testing.T) {
	a := newAgent(t)
	a.activeSince(a.now)
	if _, err := a.run(0); !errors.Is(err, host.ErrLoading) {
		t.Errorf("got %v", err)
	}
	a.expectAsked("auth/token/accessors", 0, 0)
	if tokens, err := a.run(0); err != nil || len(tokens.Roots) != 1 {
		t.Errorf("a minute later: %+v, %v", tokens, err)
	}
}

func TestListThatIsTooLongIsNotRepeatedWithoutMetrics(t *testing.T) {
	a := newAgent(t)
	a.answer("sys/metrics", `400 {"errors":["prometheus is not enabled"]}`)
	a.answer("auth/token/accessors", strings.Repeat(" ", 2<<20))
	if _, err := a.run(3 * time.Hour); err == nil || !strings.Contains(err.Error(), "more than 5000 tokens") {
		t.Errorf("got %v", err)
	}
	a.expectAsked("auth/token/accessors", 1, 1)
}

func TestStandbyAsksLessAndDoesNotSearch(t *testing.T) {
	a := newAgent(t)
	a.standby()
	if _, err := a.run(time.Hour); !errors.Is(err, host.ErrStandby) {
		t.Errorf("got %v", err)
	}
	a.expectAsked("auth/token/accessors", 0, 0)
	a.expectAsked("sys/storage/raft/autopilot/state", 5, 5) // which is not healthy
	a.expectAsked("sys/audit", 2, 2)
	a.activeSince(a.now.Add(-time.Hour))
	_, _ = a.run(time.Hour)
	a.expectAsked("sys/audit", 12, 12)
}

func TestRefusedQuestionIsRepeatedLessAndLess(t *testing.T) {
	a := newAgent(t)
	devices := a.answers["sys/audit"]
	a.answer("sys/audit", `403 {"errors":["permission denied"]}`)
	_, _ = a.run(time.Hour)
	a.expectAsked("sys/audit", 12, 16)
	if _, err := a.open().AuditDevices(t.Context()); err == nil || a.refusals == 0 {
		t.Errorf("error %v, and %d refusals were reported", err, a.refusals)
	}
	a.answer("sys/audit", `503 {"errors":["local node not active"]}`)
	_, _ = a.run(time.Hour)
	a.answer("sys/audit", devices)
	if _, err := a.open().AuditDevices(t.Context()); err != nil {
		t.Errorf("the end of an outage is not noticed at once: %v", err)
	}
}
