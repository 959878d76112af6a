package rollout

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	untilTheProof = "add 4, remove n2, destroy n2, add 4, remove n3, destroy n3, add 4, step down"
	wholeAdoption = untilTheProof + ", remove n1, destroy n1"
)

var pluginSum = strings.Repeat("ab", 32)

// handBuilt takes the agents away, and returns a rollout that fits the cluster. data overrides the cluster's responses.
func (p *played) handBuilt(data map[string]string) *Rollout {
	p.seals = map[string]vault.SealStatus{}
	for id := range p.agents {
		p.seals[id] = vault.SealStatus{Initialized: true}
		delete(p.agents, id)
	}
	usual := map[string]string{
		"sys/audit":                  `{"file/": {"type": "file", "options": {"file_path": "/var/log/vault/audit.log"}}}`,
		"sys/auth":                   `{}`,
		"sys/mounts":                 `{"acme/": {"type": "acme", "running_sha256": "` + pluginSum + `"}}`,
		"sys/mounts/acme/tune":       `{}`,
		"sys/internal/ui/mounts/sys": `{"config": {"default_lease_ttl": 3600, "max_lease_ttl": 2764800}}`,
	}
	p.answer = func(path string) (string, error) {
		text, own := data[path]
		if onNew, ok := data["new "+path]; ok && strings.HasPrefix(p.Active, "new") {
			text, own = onNew, true
		}
		if status, reason, refused := strings.Cut(text, "!"); refused {
			code := map[string]int{"400": http.StatusBadRequest, "403": http.StatusForbidden}[status]
			return "", &vault.ResponseError{Path: path, StatusCode: code, Errors: reason}
		}
		if own {
			return text, nil
		}
		return usual[path], nil
	}
	// As Raft does, a new node hands the leadership to the oldest member.
	active := p.Active
	p.After = func(request string) error {
		if request == "sys/step-down" && strings.HasPrefix(active, "new") {
			p.Active = p.Servers[0].ID
		}
		active = p.Active
		return p.note(request)
	}
	r := p.addFirst()
	r.Adopt, r.Target.Server = true, "vault"
	r.Target.Parameters = map[string]string{"default_lease_ttl": "1h", "max_lease_ttl": "768h", "cluster_port": "8201",
		plugins.Parameter: plugins.Format([]plugins.Plugin{{Type: "secret", Name: "acme", Command: "acme", SHA256: pluginSum}})}
	return r
}

func TestAdoptProvesANewNodeBeforeTheLastServerGoes(t *testing.T) {
	for size, want := range map[int]string{1: "add 2, step down, remove n1, destroy n1", 3: wholeAdoption} {
		play(t, size, func(t *testing.T, p *played) {
			r, checked := p.handBuilt(nil), ""
			r.Check = func(_ context.Context, active Member) error {
				p.Change(func() { checked = fmt.Sprint(active.ID, " beside ", p.Servers[0].ID) })
				return nil
			}
			p.expect(r, "", want)
			if want := fmt.Sprint("new", size, " beside n1"); checked != want || p.fewest != size || p.Key(RecordPath) != "{}" {
				t.Errorf("checked %q, want %q; fewest members: %d; record: %s", checked, want, p.fewest, p.Key(RecordPath))
			}
			p.expect(r, "", "")
		})
	}
}

func TestAdoptRefusesBeforeAnyChange(t *testing.T) {
	type data = map[string]string
	for want, c := range map[string]struct {
		data  data
		spoil func(*played, *Rollout)
	}{
		"file/ writes to /srv/audit.log":     {data: data{"sys/audit": `{"file/": {"type": "file", "options": {"file_path": "/srv/audit.log"}}}`}},
		"the token cannot read sys/mounts":   {data: data{"sys/mounts": "403!permission denied"}},
		"acme/ needs the plugin acme":        {spoil: func(_ *played, r *Rollout) { delete(r.Target.Parameters, plugins.Parameter) }},
		"max_lease_ttl of 24h would shorten": {spoil: func(_ *played, r *Rollout) { r.Target.Parameters["max_lease_ttl"] = "24h" }},
		"cluster_port is 9201, and n1 uses":  {spoil: func(_ *played, r *Rollout) { r.Target.Parameters["cluster_port"] = "9201" }},
		"without a record":                   {spoil: func(p *played, _ *Rollout) { p.KeyStatus = http.StatusNotFound }},
		"n2 is changing its seal":            {spoil: func(p *played, _ *Rollout) { p.seals["n2"] = vault.SealStatus{Migration: true} }},
		"n1: no route":                       {spoil: func(_ *played, r *Rollout) { r.Adopt = false }},
	} {
		play(t, 3, func(t *testing.T, p *played) {
			r := p.handBuilt(c.data)
			if c.spoil != nil {
				c.spoil(p, r)
			}
			p.expect(r, want, "")
		})
	}
}

func TestAdoptReturnsToTheOldServerIfTheProofFails(t *testing.T) {
	for want, data := range map[string]map[string]string{
		"new3 has not started the mounts acme/": {"new sys/mounts/acme/tune": "400!cannot fetch sysview for path"},
		"max_lease_ttl of 24h would shorten":    {"new sys/internal/ui/mounts/sys": `{"config": {"max_lease_ttl": 86400}}`},
		"the application fails":                 {"check": "fails"},
	} {
		play(t, 3, func(t *testing.T, p *played) {
			r := p.handBuilt(data)
			r.Check = func(context.Context, Member) error {
				if data["check"] != "" {
					return errors.New("the application fails")
				}
				return nil
			}
			p.expect(r, want, untilTheProof+", step down")
			if p.Active != "n1" {
				t.Errorf("%s: %s is active", want, p.Active)
			}
			clear(data)
			p.expect(r, "", "step down, remove n1, destroy n1")
		})
	}
}

func TestAdoptKeepsTheOldServerIfNoNewNodeBecomesActive(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.handBuilt(nil)
		r.Timeout *= 60
		p.After = func(request string) error { p.Active = "n1"; return p.note(request) }
		p.expect(r, "n1 is active again and was not removed", untilTheProof+", step down, step down")
	})
}

func TestAdoptContinuesAfterAnInterruptionAtEveryLine(t *testing.T) {
	for at, interrupted := 1, true; interrupted; at++ {
		play(t, 3, func(t *testing.T, p *played) {
			r, lines, proofs := p.handBuilt(nil), 0, 0
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			r.Print = func(line string) {
				if lines++; lines == at {
					cancel()
				}
				if strings.Contains(line, "keeps the lease times") {
					proofs++
				}
				if strings.HasPrefix(line, "removing n1") && proofs == 0 {
					t.Errorf("line %d: n1 is removed without a proof", at)
				}
			}
			interrupted = r.Apply(ctx) != nil
			err := r.Apply(t.Context())
			if left := slices.ContainsFunc([]string{"n1", "n2", "n3"}, func(id string) bool {
				_, runs := p.seals[id]
				return runs || p.Server(id) != nil
			}); err != nil || left || len(p.Servers) != 3 || p.fewest != 3 {
				t.Errorf("line %d: %v; members %v; changes %q", at, err, p.Servers, p.log)
			}
		})
	}
}

func TestSilentAgentOfANewNodeDoesNotMakeItAnOldServer(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.handBuilt(nil)
		p.next = &Node{AgentError: errors.New("no route"), NoAgent: true}
		p.expect(r, "new1: no route", "add 4")
		p.expect(r, "new1: no route", "")
		r.Adopt = false
		p.expect(r, "finish it with imagebuild rollout --adopt", "")
	})
}

func TestAdoptWaitsUntilARemovedServerIsHarmless(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.handBuilt(nil)
		destroy := r.Replace
		r.Replace = func(context.Context, Member) error { return nil }
		p.expect(r, "n2 was removed, but its server at n2 is still unsealed", "add 4, remove n2")
		r.Replace = destroy
		p.expect(r, "", strings.TrimPrefix(wholeAdoption, "add 4, remove n2, "))
	})
}

func TestNodeThatCouldNotTakeOverStopsTheRollout(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.addFirst()
		p.next.Join.Obstacles = []report.Obstacle{{Kind: "leases", Reason: "its times are shorter"}}
		p.expect(r, "new1 could not take over as the active node: its times are shorter", "add 4")
		p.expect(r, "new1 could not take over as the active node", "")
		r.Target.Tolerate = []string{"leases"}
		p.expect(r, "", "remove n3, destroy n3, add 4, remove n2, destroy n2, add 4, step down, remove n1, destroy n1")
	})
	play(t, 3, func(t *testing.T, p *played) {
		r := p.handBuilt(nil)
		p.next.Join.Unchecked = []string{"audit"}
		p.expect(r, "the agent of new1 cannot check the cluster's audit", "add 4")
	})
}

func TestShorterLeaseTimesStopAnOrdinaryRollout(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		p.edit("n1", func(n *Node) { n.Profile.Parameters = map[string]string{"max_lease_ttl": "48h"} })
		r := p.rollout()
		r.Target.Parameters = map[string]string{"max_lease_ttl": "1d"}
		p.expect(r, "max_lease_ttl of 24h would shorten tokens, leases and certificates: the cluster's is 48h", "")
		r.Target.Tolerate = []string{"leases"}
		p.expect(r, "", allOfThree)
	})
}

func TestMemberThatWaitsForTheSealMigrationIsNotReplaced(t *testing.T) {
	for _, spoil := range []func(*played){
		func(p *played) { p.edit("n2", func(n *Node) { n.Join.SealChange = report.SealChangePending }) },
		func(p *played) { p.seals = map[string]vault.SealStatus{"n2": {Sealed: true, Migration: true}} },
	} {
		play(t, 3, func(t *testing.T, p *played) {
			p.Server("n2").Dies = longAgo
			spoil(p)
			p.expect(p.rollout(), "n2 is changing its seal", "")
		})
	}
}

func TestAdoptAddsNoNodeIfAllHaveJoinedBefore(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.handBuilt(nil)
		for size := 4; size <= 6; size++ {
			must.NoError(t, r.Add(t.Context(), size))
			time.Sleep(time.Hour)
		}
		r.Size = 3
		r.Add = func(context.Context, int) error { return errors.New("no further machine") }
		p.expect(r, "", "remove n2, destroy n2, remove n3, destroy n3, step down, remove n1, destroy n1")
	})
}
