package resource

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Autopilot is the state and the configuration of Raft autopilot.
type Autopilot struct {
	Name string `yaml:"name" json:"name"` // a unique name for this resource
	// Healthy requires that all servers are healthy.
	Healthy bool `yaml:"healthy" json:"healthy,omitempty"`
	// MinQuorum requires cleanup_dead_servers, and a min_quorum of at least this value.
	MinQuorum int `yaml:"min_quorum" json:"min_quorum,omitempty"`
	// DeadServer is the minimum of dead_server_last_contact_threshold: a reboot must not remove a server.
	DeadServer float64 `yaml:"dead_server_seconds" json:"dead_server_seconds,omitempty"`
	// LastContact is the maximum of last_contact_threshold.
	LastContact float64 `yaml:"last_contact_seconds" json:"last_contact_seconds,omitempty"`
	// Stabilization is the minimum of server_stabilization_time, the time before a new server can vote.
	Stabilization float64 `yaml:"stabilization_seconds" json:"stabilization_seconds,omitempty"`
	// TrailingLogs is the maximum of max_trailing_logs.
	TrailingLogs int `yaml:"max_trailing_logs" json:"max_trailing_logs,omitempty"`
}

// Key implements control.Resource.
func (a *Autopilot) Key() control.Key { return control.Key{Kind: "autopilot", Name: a.Name} }

// Validate implements control.Resource.
func (a *Autopilot) Validate() error {
	var r require
	r.that(slugName().MatchString(a.Name), "name %q is not a slug", a.Name)
	r.that(a.MinQuorum >= 0 && a.DeadServer >= 0 && a.LastContact >= 0 && a.Stabilization >= 0 && a.TrailingLogs >= 0, "limits must not be negative")
	r.that(a.MinQuorum == 0 || a.MinQuorum >= 3, "min_quorum %d is below 3, the minimum that the server accepts", a.MinQuorum)
	r.that(a.Healthy || a.MinQuorum+a.TrailingLogs > 0 || a.DeadServer+a.LastContact+a.Stabilization > 0, "no requirement is set")
	return r.err()
}

// Render adds nothing: autopilot is configured through the API.
func (a *Autopilot) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Verify implements control.Resource.
func (a *Autopilot) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if stage < control.StageMember {
		return nil
	}
	o := effective(a.Key())
	const config, state = "/v1/sys/storage/raft/autopilot/configuration", "/v1/sys/storage/raft/autopilot/state"
	seen, err := h.Autopilot(ctx)
	if err != nil {
		o.apiError(config, "autopilot", err)
		return o.out
	}
	if a.Healthy {
		got := fmt.Sprintf("healthy, %d voters", seen.Voters)
		if !seen.Healthy {
			got = "not healthy: " + cmp.Or(strings.Join(seen.Unhealthy, ", "), "no server is listed")
		}
		o.check(state, "healthy", got, seen.Healthy && len(seen.Unhealthy) == 0)
	}
	if a.MinQuorum > 0 {
		o.equal(config+" cleanup_dead_servers", "true", strconv.FormatBool(seen.CleanupDeadServers))
		o.check(config+" min_quorum", fmt.Sprintf("at least %d", a.MinQuorum), strconv.Itoa(seen.MinQuorum), seen.MinQuorum >= a.MinQuorum)
	}
	seconds := func(name string, bound, got float64, most bool) {
		if bound == 0 {
			return
		}
		limit, ok := "at least ", got >= bound
		if most {
			limit, ok = "at most ", got <= bound && got > 0
		}
		o.check(config+" "+name, limit+decimal(bound)+" s", decimal(got)+" s", ok)
	}
	seconds("dead_server_last_contact_threshold", a.DeadServer, seen.DeadServerSeconds, false)
	seconds("last_contact_threshold", a.LastContact, seen.LastContactSeconds, true)
	seconds("server_stabilization_time", a.Stabilization, seen.StabilizationSeconds, false)
	if a.TrailingLogs > 0 {
		o.check(config+" max_trailing_logs", fmt.Sprintf("at most %d", a.TrailingLogs), strconv.Itoa(seen.MaxTrailingLogs),
			seen.MaxTrailingLogs <= a.TrailingLogs && seen.MaxTrailingLogs > 0)
	}
	return o.out
}

func decimal(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }
