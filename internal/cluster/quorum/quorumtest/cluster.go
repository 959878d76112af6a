// Package quorumtest is a model of a cluster's API for tests on the simulated clock of testing/synctest. It has the timing of real servers:
// standbys send a heartbeat every five seconds, autopilot records them every two, and a member counts as healthy for ten seconds after its last.
package quorumtest

import (
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

const (
	heartbeat = 5 * time.Second
	update    = 2 * time.Second
	threshold = 10 * time.Second
)

// Server is a member. Its host name is its id.
type Server struct {
	ID       string
	NonVoter bool
	Version  string
	Phase    time.Duration // of its heartbeats
	Dies     time.Time     // when it stops; zero: never
	Hangs    time.Time     // when it stops applying the log, and goes on sending heartbeats; zero: never
}

// Cluster implements quorum.API. Use [Cluster.Change] for its fields while something else uses it.
type Cluster struct {
	Servers []Server
	Active  string
	// Before is called for each write, and After for each that has taken effect. Their error is the response.
	Before, After func(path string) error
	KeyStatus     int // if not 0, the status of every request to the KV engine

	mu     sync.Mutex
	start  time.Time
	keys   map[string]entry
	writes []time.Time // the Raft log
}

type entry struct {
	version int
	data    json.RawMessage
}

type object = map[string]any

// New returns a cluster of voters whose first one is active.
func New(ids ...string) *Cluster {
	start := time.Now().Add(-time.Minute)
	c := &Cluster{Active: ids[0], start: start, keys: map[string]entry{}, writes: []time.Time{start}}
	for i, id := range ids {
		c.Servers = append(c.Servers, Server{ID: id, Phase: time.Duration(i) * 700 * time.Millisecond})
	}
	return c
}

// Change calls change while no request is served.
func (c *Cluster) Change(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

// Server returns the member with an id, or nil.
func (c *Cluster) Server(id string) *Server {
	if i := slices.IndexFunc(c.Servers, func(s Server) bool { return s.ID == id }); i >= 0 {
		return &c.Servers[i]
	}
	return nil
}

// Key returns the JSON that is stored at a path.
func (c *Cluster) Key(path string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return schemaField.ReplaceAllString(string(c.keys[path].data), "{")
}

// schemaField is left out of what [Cluster.Key] returns.
var schemaField = regexp.MustCompile(`^\{"schema":"[^"]*",?`)

// Read serves the Raft configuration, the state of autopilot and the keys.
func (c *Cluster) Read(ctx context.Context, path string, out any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch e, found := c.keys[path]; {
	case ctx.Err() != nil:
		return ctx.Err()
	case path == "sys/storage/raft/configuration":
		var servers []vault.RaftServer
		for _, s := range c.Servers {
			servers = append(servers, vault.RaftServer{ID: s.ID, Address: s.ID + ":8201", Leader: s.ID == c.Active, Voter: !s.NonVoter})
		}
		return convert(object{"data": object{"config": object{"servers": servers}}}, out)
	case path == "sys/storage/raft/autopilot/state":
		return convert(object{"data": c.autopilot()}, out)
	case c.KeyStatus != 0:
		return &vault.ResponseError{Path: path, StatusCode: c.KeyStatus, Errors: http.StatusText(c.KeyStatus)}
	case found:
		return convert(object{"data": object{"data": e.data, "metadata": object{"version": e.version}}}, out)
	}
	return &vault.ResponseError{Path: path, StatusCode: http.StatusNotFound}
}

// autopilot returns its last record.
func (c *Cluster) autopilot() vault.AutopilotState {
	made := c.start.Add(time.Since(c.start).Truncate(update))
	state := vault.AutopilotState{Servers: map[string]vault.AutopilotServer{}}
	healthy, voters := 0, 0
	for _, s := range c.Servers {
		heard := made
		if s.ID != c.Active {
			first := c.start.Add(s.Phase)
			heard = first.Add(earlier(made, s.Dies).Sub(first).Truncate(heartbeat))
		}
		applied := earlier(heard, s.Hangs)
		index := slices.IndexFunc(c.writes, func(t time.Time) bool { return t.After(applied) })
		if index < 0 {
			index = len(c.writes)
		}
		age := made.Sub(heard)
		state.Servers[s.ID] = vault.AutopilotServer{Healthy: age <= threshold, LastContact: age.String(), LastIndex: uint64(index), Version: s.Version}
		if !s.NonVoter {
			voters++
			if age <= threshold {
				healthy++
			}
		}
	}
	state.FailureTolerance = max(0, healthy-(voters/2+1))
	return state
}

func earlier(t, limit time.Time) time.Time {
	if !limit.IsZero() && limit.Before(t) {
		return limit
	}
	return t
}

// Write removes a peer, makes the last of the other voters active, or writes a key.
func (c *Cluster) Write(ctx context.Context, path string, body, out any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var request struct {
		ID      string            `json:"server_id"`
		Options struct{ CAS int } `json:"options"`
		Data    json.RawMessage   `json:"data"`
	}
	err := convert(body, &request)
	if err == nil {
		err = ctx.Err()
	}
	if err == nil && c.Before != nil {
		err = c.Before(strings.TrimSpace(path + " " + request.ID))
	}
	switch version := c.keys[path].version; {
	case err != nil:
		return err
	case path == "sys/storage/raft/remove-peer":
		c.Servers = slices.DeleteFunc(c.Servers, func(s Server) bool { return s.ID == request.ID })
	case path == "sys/step-down":
		for _, s := range slices.Backward(c.Servers) {
			if s.ID != c.Active && !s.NonVoter {
				c.Active = s.ID
				break
			}
		}
	case c.KeyStatus != 0:
		return &vault.ResponseError{Path: path, StatusCode: c.KeyStatus, Errors: http.StatusText(c.KeyStatus)}
	case request.Options.CAS != version:
		return &vault.ResponseError{Path: path, StatusCode: http.StatusBadRequest, Errors: "check-and-set parameter did not match the current version"}
	default:
		c.keys[path] = entry{version + 1, request.Data}
		err = convert(object{"data": object{"version": version + 1}}, out)
	}
	c.writes = append(c.writes, time.Now())
	if err == nil && c.After != nil {
		err = c.After(strings.TrimSpace(path + " " + request.ID))
	}
	return err
}

func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}
