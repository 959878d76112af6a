package twoyears

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

const serverVersion = "2.0.1"

type object = map[string]any

// fromJSON returns zero for an entry that does not exist.
func fromJSON[T any](content []byte) (value T) {
	if len(content) > 0 {
		must.Do(json.Unmarshal(content, &value))
	}
	return value
}

// request is one to the server's API.
type request struct {
	method, path, token string
	body                []byte
	chain               []*x509.Certificate
}

func (q request) text(field string) string {
	value, _ := fromJSON[object](q.body)[field].(string)
	return value
}

// refusal is an error with an HTTP status other than 400.
type refusal int

func (r refusal) Error() string { return http.StatusText(int(r)) }

func (n *machine) serveAPI(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	q := request{method: cmp.Or(r.Method, http.MethodGet), path: strings.TrimPrefix(r.URL.Path, "/v1/"), token: r.Header.Get("X-Vault-Token"), body: body}
	if r.URL.Query().Has("list") {
		q.method = "LIST"
	}
	if r.TLS != nil {
		q.chain = r.TLS.PeerCertificates
	}
	answer, err := n.answer(q)
	if err != nil {
		code, _ := errors.AsType[refusal](err)
		w.WriteHeader(cmp.Or(int(code), http.StatusBadRequest))
		answer = object{"errors": []string{hints.Render(err)}}
		if code == http.StatusNotFound { // With a text, it would mean that the engine is missing.
			answer = object{"errors": []string{}}
		}
	}
	w.Write(toJSON(answer))
}

// answer requires a valid token where the server does, but applies no policies.
func (n *machine) answer(q request) (object, error) {
	defer n.model.lock()()
	switch {
	case q.path == "sys/health", q.path == "sys/seal-status", q.path == "sys/leader":
		return n.describeServer(), nil
	case q.path == "sys/unseal":
		err := n.unseal(q.text("key"))
		return n.describeServer(), err
	case q.path == "sys/init" && n.data == nil:
		made := n.initialise(1, 1)
		return object{"keys_base64": made, "root_token": n.data.newToken(token{})}, nil
	case !n.condition().Serves():
		return nil, refusal(http.StatusServiceUnavailable)
	case strings.HasPrefix(q.path, "sys/rekey"):
		return n.data.serveRekey(q)
	case q.path == "auth/cert/login":
		return n.data.logIn(q)
	case n.data.entries[tokensPath+q.token] == nil:
		return nil, refusal(http.StatusForbidden)
	case q.path == "sys/storage/raft/snapshot-force":
		n.restore(readSnapshot(bytes.NewReader(q.body)))
		return nil, nil
	case strings.HasPrefix(q.path, "auth/token/"):
		return n.data.serveTokens(q)
	case strings.HasPrefix(q.path, pkiPath):
		return n.data.servePKI(n.model.t, q)
	case strings.HasPrefix(q.path, "strongroom/data/"):
		return n.data.serveVersioned(q)
	}
	return n.data.serveSystem(q)
}

func (n *machine) clusterID() string {
	if !n.unsealed {
		return ""
	}
	return string(n.data.entries[idEntry])
}

func (n *machine) describeServer() object {
	isActive := n.condition() == cluster.Active
	state := object{"type": n.sealType(), "recovery_seal": n.sealType() != "shamir", "version": serverVersion, "initialized": n.data != nil, "sealed": !n.unsealed,
		"t": n.sealInUse().threshold(), "progress": len(n.given), "nonce": digest.Bytes(toJSON(n.given[:min(1, len(n.given))])),
		"cluster_name": n.config.Cluster.Name, "cluster_id": n.clusterID(),
		"standby": !isActive, "is_self": isActive, "ha_enabled": true, "ha_connection_healthy": true}
	if n.condition().Serves() {
		state["leader_address"] = n.data.leader.config.APIAddr
		state["leader_cluster_address"] = n.data.leader.config.ClusterAddr
	}
	return state
}

func (r *raft) serveSystem(q request) (object, error) {
	switch q.path {
	case "sys/mounts", "sys/auth", "sys/audit", "sys/config/state/sanitized":
	case "sys/storage/raft/configuration":
		var servers []vault.RaftServer
		for _, n := range r.members {
			servers = append(servers, vault.RaftServer{ID: n.NodeID, Address: n.Address + ":8201", Leader: n == r.leader, Voter: true})
		}
		return object{"data": object{"config": object{"servers": servers}}}, nil
	case "sys/storage/raft/autopilot/state":
		return object{"data": r.autopilot()}, nil
	case "sys/storage/raft/remove-peer":
		r.members = where(r.members, func(n *machine) bool { return n.NodeID != q.text("server_id") })
		r.elect()
	case "sys/step-down":
		healthy := r.healthy()
		r.lead(healthy[(slices.Index(healthy, r.leader)+1)%len(healthy)])
	default:
		return r.serveEntry(q)
	}
	return object{}, nil
}

func (r *raft) autopilot() vault.AutopilotState {
	r.heartbeats++
	state := vault.AutopilotState{Servers: map[string]vault.AutopilotServer{}, FailureTolerance: len(r.healthy()) - len(r.members)/2 - 1}
	for _, n := range r.members {
		state.Servers[n.NodeID] = vault.AutopilotServer{Healthy: n.unsealed, LastContact: time.Duration(r.heartbeats).String(), LastIndex: 1}
	}
	return state
}

// serveEntry serves roles, policies and secrets. A write keeps the fields that it does not name.
func (r *raft) serveEntry(q request) (object, error) {
	fields := fromJSON[object](r.entries[q.path])
	switch q.method {
	case "LIST":
		var names []string
		for name := range r.entries {
			if path.Dir(name) == path.Clean(q.path) {
				names = append(names, path.Base(name))
			}
		}
		return object{"data": object{"keys": names}}, nil
	case http.MethodGet:
		if fields == nil {
			return nil, refusal(http.StatusNotFound)
		}
	case http.MethodDelete:
		delete(r.entries, q.path)
	default:
		must.Do(json.Unmarshal(q.body, &fields))
		r.entries[q.path] = toJSON(fields)
	}
	return object{"data": fields}, nil
}

// serveVersioned is the KV engine with check-and-set.
func (r *raft) serveVersioned(q request) (object, error) {
	if q.method == http.MethodGet {
		return r.serveEntry(q)
	}
	type versioned struct {
		Data     json.RawMessage
		Options  struct{ CAS int }
		Metadata struct{ Version int }
	}
	next := fromJSON[versioned](q.body)
	if next.Options.CAS != fromJSON[versioned](r.entries[q.path]).Metadata.Version {
		return nil, errors.New("check-and-set parameter did not match the current version")
	}
	next.Metadata.Version = next.Options.CAS + 1
	r.entries[q.path] = toJSON(next)
	return object{"data": next.Metadata}, nil
}
