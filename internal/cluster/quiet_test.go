package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

const quietActive, quietStandby, quietOther = "10.0.0.1", "10.0.0.2", "10.0.0.3"

// quietModel is three servers and their agents, for a test with a simulated clock.
type quietModel struct {
	watches map[string]*QuietWatch
	joiners map[string]*Joiner

	mu          sync.Mutex
	activeSince time.Time
	lastRequest time.Time
	cutOff      string // this server has lost its connection to the active node
	off         string // this machine does not answer
	audited     int
}

func newQuietModel(t *testing.T) *quietModel {
	m := &quietModel{watches: map[string]*QuietWatch{}, joiners: map[string]*Joiner{}, activeSince: time.Now()}
	for _, host := range []string{quietActive, quietStandby, quietOther} {
		j := New(Options{
			Identity: node.Identity{NodeID: host, ClusterAddr: "https://" + host + ":8201"}, Local: "https://" + host + ":8200",
			Session: NewSession(reference.NewSecret([]byte("token")), nil, nil), Transport: m, Log: slog.New(slog.DiscardHandler),
			Abilities: func() failover.Node { return failover.Node{} }, Report: func(Status) {},
		})
		m.joiners[host] = j
		m.watches[host] = &QuietWatch{
			Connect: func(ctx context.Context) (*Joiner, *Agents, error) { return j, j.Agents(ctx, "9810", nil), nil },
			LastRequest: func(time.Time) (at time.Time) {
				m.locked(func() { at = m.lastRequest })
				return at
			},
		}
		j.Session.Quiet = m.watches[host].Unchanged
	}
	for _, w := range m.watches {
		go w.Run(t.Context())
	}
	return m
}

func (m *quietModel) locked(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do()
}

func (m *quietModel) RoundTrip(r *http.Request) (*http.Response, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	host := r.URL.Hostname()
	if host == m.off {
		return nil, errors.New("no route to host")
	}
	response := httptest.NewRecorder()
	if r.URL.Path == QuietEndpoint {
		m.watches[host].ServeHTTP(response, r)
		return response.Result(), nil
	}
	if r.Header.Get("X-Vault-Token") != "" {
		m.audited++
	}
	body := object{"data": object{}}
	switch strings.TrimPrefix(r.URL.Path, "/v1/") {
	case "sys/health":
		body = object{"initialized": true, "sealed": false, "standby": host != quietActive, "ha_connection_healthy": host != m.cutOff}
	case "sys/seal-status":
		body = object{"initialized": true, "sealed": false}
	case "sys/leader":
		body = object{"is_self": host == quietActive, "active_time": m.activeSince, "leader_cluster_address": "https://" + quietActive + ":8201"}
	case "sys/storage/raft/configuration":
		var servers []object
		for member := range m.joiners {
			servers = append(servers, object{"node_id": member, "address": member + ":8201", "voter": true})
		}
		body = object{"data": object{"config": object{"servers": servers}}}
	}
	err := json.NewEncoder(response).Encode(body)
	return response.Result(), err
}

func TestEveryNodeLearnsSoonThatTheClusterIsNoLongerQuiet(t *testing.T) {
	for name, disturb := range map[string]func(*quietModel){
		"a request":             func(m *quietModel) { m.lastRequest = time.Now() },
		"an election":           func(m *quietModel) { m.activeSince = time.Now() },
		"a member is cut off":   func(m *quietModel) { m.cutOff = quietOther },
		"a member is off":       func(m *quietModel) { m.off = quietOther },
		"the active one is off": func(m *quietModel) { m.off = quietActive },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newQuietModel(t)
				expect := func(when string, asked time.Time, want bool) {
					t.Helper()
					for host, w := range m.watches {
						if w.Unchanged(asked) != want {
							t.Errorf("%s, %s: want %t", when, host, want)
						}
					}
				}
				time.Sleep(5 * time.Minute)
				asked := time.Now()
				time.Sleep(time.Hour)
				expect("before", asked, true)
				expect("never asked", time.Time{}, false)

				m.locked(func() { disturb(m) })
				time.Sleep(3*quietInterval + time.Second)
				expect("soon after", asked, false)

				m.locked(func() {
					m.cutOff = ""
					m.off = ""
				})
				time.Sleep(5 * time.Minute)
				expect("when it is quiet again", asked, false)
				asked = time.Now()
				time.Sleep(longestReuse - time.Minute)
				expect("for a new answer", asked, true)
				time.Sleep(time.Minute)
				expect("for an old answer", asked, false)
			})
		})
	}
}

func TestMembersOfAQuietClusterAskATenth(t *testing.T) {
	requestsOfADay := func(isBusy bool) (n int) {
		synctest.Test(t, func(t *testing.T) {
			m := newQuietModel(t)
			for minute := range 26 * 60 {
				m.locked(func() {
					if minute == 2*60 {
						m.audited = 0
					}
					if isBusy {
						m.lastRequest = time.Now().Add(time.Minute)
					}
					n = m.audited
				})
				for _, j := range m.joiners {
					own, err := readState(t.Context(), j.server)
					if err := errors.Join(err, j.fitToServe(t.Context(), own)); err != nil {
						t.Fatal(err)
					}
					j.repairAudit(t.Context(), own)
				}
				time.Sleep(time.Minute)
			}
		})
		return n
	}
	if busy, quiet := requestsOfADay(true), requestsOfADay(false); quiet == 0 || quiet > busy/10 {
		t.Errorf("%d requests in a quiet cluster, and %d in a busy one", quiet, busy)
	}
}
