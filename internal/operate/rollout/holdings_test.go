package rollout

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// keeping is a cluster in which n1 keeps a share from the start of a certain new machine on.
type keeping struct {
	*played
	from int
	err  error
}

func (k keeping) shareOwners(_ context.Context, host string) ([]string, error) {
	if host != "n1" || k.started < k.from {
		return nil, nil
	}
	return []string{"carol"}, k.err
}

func TestRolloutSparesAMachineWithUnfetchedShares(t *testing.T) {
	const refusal = "n1: it keeps the key shares of carol"
	for name, c := range map[string]struct {
		keeping
		tolerate         []string
		failure, changes string
	}{
		"from the beginning":      {failure: refusal},
		"after a rekey meanwhile": {keeping: keeping{from: 1}, failure: refusal, changes: "remove n3, replace n3"},
		"the metrics fail":        {keeping: keeping{err: errors.New("timeout")}, failure: "cannot tell whether n1 keeps"},
		"the loss is tolerated":   {tolerate: []string{LostShares}, changes: replacesAll},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 3, func(_ *testing.T, p *played) {
				c.played = p
				r := p.rollout()
				r.Cluster = c.keeping
				r.Target.Tolerate = c.tolerate
				p.expect(r, c.failure, c.changes)
			})
		})
	}
}

func TestRolloutSparesAMachineWithUnfetchedBackups(t *testing.T) {
	for tolerated, want := range map[string]struct{ failure, changes string }{
		LostShares:  {failure: "n1: it keeps the only copy of the backup"},
		LostBackups: {changes: replacesAll},
	} {
		play(t, 3, func(_ *testing.T, p *played) {
			r := p.rollout()
			r.Target.Tolerate = []string{tolerated}
			r.Target.UnfetchedBackup = func(_ context.Context, id string) time.Time {
				return map[string]time.Time{"n1": time.Now()}[id]
			}
			p.expect(r, want.failure, want.changes)
		})
	}
}

type withShamir struct{ *played }

func (s withShamir) Read(ctx context.Context, path string, out any) error {
	if path == "sys/seal-status" {
		return json.Unmarshal([]byte(`{"type": "shamir"}`), out)
	}
	return s.played.Read(ctx, path, out)
}

func TestRolloutNamesTheCommandThatUnsealsANewNode(t *testing.T) {
	play(t, 3, func(_ *testing.T, p *played) {
		p.next = nil
		r := p.rollout()
		r.Cluster = withShamir{p}
		p.expect(r, "imagebuild unseal --wait --new-nodes", "remove n3, replace n3")
	})
}

// metricsWith returns the page of a real agent.
func metricsWith(kept ...keyshares.Envelope) string {
	e := telemetry.NewExporter(telemetry.Build{})
	e.ExportShares(func() ([]keyshares.Envelope, error) { return kept, nil })
	page := httptest.NewRecorder()
	e.Handler(telemetry.Probes{}, nil, slog.New(slog.DiscardHandler)).ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	return page.Body.String()
}

func TestSourceReadsTheOwnersOfSharesButNotOfTokens(t *testing.T) {
	source, _ := answers{
		"n1:9810/metrics": metricsWith(
			keyshares.Envelope{What: "share bob", Kind: keyshares.RecoveryKey}, keyshares.Envelope{What: "share alice", Kind: keyshares.UnsealKey},
			keyshares.Envelope{What: "provisioner", Kind: keyshares.WrappingToken}, keyshares.Envelope{What: "root-token dave", Kind: keyshares.RootToken}),
		"n2:9810/metrics": metricsWith(),
		"n3:9810/metrics": "503",
	}.source(t)
	for host, want := range map[string][]string{"n1": {"alice", "bob"}, "n2": nil, "n3": nil} {
		if got, err := source.shareOwners(t.Context(), host); !slices.Equal(got, want) || (err != nil) != (host == "n3") {
			t.Errorf("%s: got %q and the error %v, want %q", host, got, err, want)
		}
	}
}

func FuzzParseShareOwners(f *testing.F) {
	f.Add([]byte("hostcheck_shares_outstanding{kind=\"unseal\",owner=\"a\x1b\"} 1\n"))
	f.Fuzz(func(t *testing.T, metrics []byte) {
		if owners, _ := parseShareOwners(metrics); strings.ContainsAny(strings.Join(owners, ""), "\x1b\n") {
			t.Errorf("the owners %q contain a control character", owners)
		}
	})
}

// savingAudit notes its calls for n3 with the changes so far, and fails in one of them.
type savingAudit struct {
	*played
	fails string
	calls []string
}

func (a *savingAudit) note(call, id string) error {
	if id == "n3" {
		a.calls = append(a.calls, call+" after "+strings.Join(a.log, ", "))
	}
	if call == a.fails {
		return errors.New("its disk is full")
	}
	return nil
}

func (a *savingAudit) Save(_ context.Context, id, _ string) error  { return a.note("save", id) }
func (a *savingAudit) Close(_ context.Context, id, _ string) error { return a.note("close", id) }

func TestRolloutClosesTheAuditLogBetweenTheRemovalAndTheCommand(t *testing.T) {
	for fails, want := range map[string]struct{ failure, changes, calls string }{
		"nothing": {"", replacesAll, "save after ; close after remove n3"},
		"save":    {"n3: its disk is full", "", "save after "},
		"close":   {"its machine is kept", "remove n3", "save after ; close after remove n3"},
	} {
		t.Run(fails, func(t *testing.T) {
			play(t, 3, func(t *testing.T, p *played) {
				audit := &savingAudit{played: p, fails: fails}
				r := p.rollout()
				r.Audit = audit
				p.expect(r, want.failure, want.changes)
				if got := strings.Join(audit.calls, "; "); got != want.calls {
					t.Errorf("got %q, want %q", got, want.calls)
				}
			})
		})
	}
}
