package logs

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
)

var (
	// routinePolicies are those of the programs that ask the server again and again.
	routinePolicies = []string{policies.Agent, policies.Snapshot, "default"}
	// routineWrites change nothing that the agent asks about.
	routineWrites = []string{"auth/token/renew-self", "auth/token/revoke-self", "auth/token/lookup-accessor"}
)

// sealCheckPath is what the agent requests, without a token, to check an auto-unseal. A join also sends an answer.
const sealCheckPath = "sys/storage/raft/bootstrap/challenge"

// isRoutine reports whether a line is a node's own request that changes nothing.
func isRoutine(line []byte) bool {
	var e entry
	if json.Unmarshal(line, &e) != nil {
		return false
	}
	r := e.Request
	if r.Path == sealCheckPath {
		return true
	}
	if strings.HasPrefix(r.Path, "auth/") && strings.HasSuffix(r.Path, "/login") && r.MountType == "cert" {
		return e.Type == "request" || e.Response.Auth.isNode() // Only the response says who has logged in.
	}
	return e.Auth.isNode() && (r.Operation == "read" || r.Operation == "list" || slices.Contains(routineWrites, r.Path))
}

func (i *identity) isNode() bool {
	isOther := func(policy string) bool { return !slices.Contains(routinePolicies, policy) }
	isOurs := func(policy string) bool { return strings.HasPrefix(policy, policies.Prefix) }
	return i != nil && slices.ContainsFunc(i.Policies, isOurs) && !slices.ContainsFunc(i.Policies, isOther)
}
