package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestWaitSaysItsReasonAtOnceAndEveryHalfMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said []string
		r := &run{Options: Options{Limits: DefaultLimits, Print: func(line string) { said = append(said, line) }}}
		away := hints.With(errors.New("a member is away"), "start it")
		err := r.until(t.Context(), 75*time.Second, func(context.Context) error { return away })
		if !errors.Is(err, away) || !slices.Equal(said, slices.Repeat([]string{"waiting: a member is away"}, 3)) {
			t.Errorf("error %v, said %q", err, said)
		}
	})
}

func TestBootstrapOutlastsALateServerAndLateMembersButReportsAFailure(t *testing.T) {
	m := newWorld(t, "vault", "VAULT_BINARY").start(8, "").machine()
	absent := cluster.NewServer("https://"+porttest.Address(t, "127.0.0.1"), "", m.options.Identity.CA, nil)
	unsafe := errors.New("swap is on")
	attempts := 0
	var said []string
	err := Patiently(t.Context(), func(ctx context.Context) error {
		attempts++
		o := m.options
		switch attempts {
		case 1:
			o.Server = absent
			o.Limits.API = o.Limits.Interval
		case 2:
			o.Others = func(context.Context) ([]string, error) { return nil, errors.New("a member is away") }
		default:
			o.Verify = func(context.Context) error { return unsafe }
		}
		return Run(ctx, o)
	}, func(line string) { said = append(said, line) })
	if !errors.Is(err, unsafe) || len(said) != 2 || !strings.Contains(said[1], "hint: start the missing members") {
		t.Errorf("error %v, said %q", err, said)
	}
}

// runAt returns a run that has the root token of a server.
func runAt(t *testing.T, timeout time.Duration, handler http.HandlerFunc) *run {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	client := vault.Over(server.Client().Transport, server.URL, timeout)
	limits := Limits{API: time.Minute, Interval: time.Millisecond}
	return &run{root: []byte("root"), state: new(progress),
		Options: Options{Server: &cluster.Server{Client: client}, Limits: limits, Print: func(string) {}}}
}

func TestBusyServerIsAwaited(t *testing.T) {
	r := runAt(t, time.Millisecond, func(_ http.ResponseWriter, request *http.Request) { <-request.Context().Done() })
	err := r.asRoot(t.Context(), http.MethodGet, "sys/auth", nil, nil)
	if _, waits := errors.AsType[awaited](err); !waits {
		t.Errorf("the unit would fail with: %v", err)
	}
}

func TestOnlyALateJournalGetsItsAuditDeviceOfferedAgain(t *testing.T) {
	for reason, want := range map[string]int32{"error creating syslogger: Unix syslog delivery error": 2, "invalid facility": 1} {
		var attempts atomic.Int32
		r := runAt(t, time.Minute, func(w http.ResponseWriter, request *http.Request) {
			if request.Method == http.MethodPut && attempts.Add(1) == 1 {
				http.Error(w, `{"errors": ["`+reason+`"]}`, http.StatusBadRequest)
				return
			}
			fmt.Fprint(w, `{"data": {"a/": {"type": "file"}, "b/": {"type": "socket"}}}`)
		})
		r.Identity = node.Identity{Audit: []node.AuditDevice{{Type: "syslog"}}}
		if err := r.audit(t.Context()); attempts.Load() != want || (err == nil) != (want > 1) {
			t.Errorf("%s: %v after %d attempts, want %d", reason, err, attempts.Load(), want)
		}
	}
}
