//go:build boot && slow

package boot

import (
	"bytes"
	"context"
	"errors"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// setUpCluster configures what the agent and the controls of stage member need. It revokes the root token, and returns
// the token of an administrator.
func (s site) setUpCluster(t *testing.T, server *vault.Client) string {
	t.Helper()
	write := func(path string, data map[string]any) *vault.Secret {
		answer, err := server.Logical().WriteWithContext(t.Context(), path, data)
		must.NoError(t, err)
		return answer
	}
	write("sys/policies/acl/strongroom-agent", map[string]any{
		"policy": bootstrap.AgentPolicy + `path "sys/storage/raft/snapshot" { capabilities = ["read"] }`,
	})
	write("sys/mounts/strongroom", map[string]any{"type": "kv-v2"}) // for the agents' locks
	write("sys/auth/userpass", map[string]any{"type": "userpass"})  // for the control of the lockout
	write("sys/auth/cert", map[string]any{"type": "cert"})
	write("auth/cert/certs/"+agentRole, map[string]any{
		"certificate": string(s.authority.CA()), "allowed_dns_sans": "*.lab", "token_policies": "strongroom-agent",
		"token_no_default_policy": true, "token_ttl": "1h", "token_max_ttl": "24h",
	})
	write("sys/storage/raft/autopilot/configuration", map[string]any{
		"cleanup_dead_servers": true, "min_quorum": 3, "dead_server_last_contact_threshold": "24h",
		"last_contact_threshold": "10s", "max_trailing_logs": 1000, "server_stabilization_time": "10s",
	})
	write("sys/policies/acl/admin", map[string]any{"policy": `path "*" { capabilities = ["create", "read", "update", "sudo"] }`})
	created := write("auth/token/create-orphan", map[string]any{"policies": []string{"admin"}, "ttl": "24h"})
	write("auth/token/revoke-self", nil)
	return created.Auth.ClientToken
}

// awaitMember waits for a report in which the node passes as a member. An emulated server may at first answer the agent too late,
// and the search for root tokens ends after the first report.
func awaitMember(t *testing.T, node *imagelab.Node) *report.Document {
	t.Helper()
	return awaitReport(t, node, "a member that passes", func(d *report.Document) bool {
		isComplete := d.Summary[control.Unknown.String()] == 0 && controlOf(t, d, "api-root-tokens-none").Outcome != control.Pending
		return d.Stage == control.StageMember && d.Verdict == check.Pass && isComplete
	})
}

func requireMemberControls(t *testing.T, document *report.Document) {
	t.Helper()
	requireOutcome(t, document, control.Pass, "api-audit-devices-two", "api-audit-values-hashed", "api-audit-files-confined",
		"api-root-tokens-none", "api-user-lockout-effective", "api-autopilot-healthy", "api-autopilot-cleanup-bounded",
		"api-autopilot-thresholds-sane")
	for _, c := range document.Controls {
		if c.Outcome == control.Pending {
			t.Errorf("%s is pending: %+v", c.ID, c.Observations)
		}
	}
}

// requireRestore returns the server to a snapshot, which it has to unpack inside its sandbox.
func requireRestore(t *testing.T, node *imagelab.Node, server *vault.Client) {
	var snapshot bytes.Buffer
	must.NoError(t, server.Sys().RaftSnapshotWithContext(t.Context(), &snapshot))
	must.NoError(t, server.KVv1("load").Put(t.Context(), "later", map[string]any{"value": "lost"}))
	must.NoError(t, server.Sys().RaftSnapshotRestoreWithContext(t.Context(), &snapshot, false))
	await(t, node, "the earlier data", answerTimeout, func(ctx context.Context) error {
		later, err := server.Logical().ReadWithContext(ctx, "load/later")
		if later != nil {
			return errors.New("the later entry still exists")
		}
		return err
	})
	readField(t, server, "load/entry/0", "value")
}
