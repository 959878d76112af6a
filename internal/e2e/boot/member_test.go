//go:build boot && slow

package boot

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

const (
	siteControls = `family: acme
controls:
  - id: acme-banner-shown
    title: The banner of Acme is in place
    severity: must
    stage: boot
    refs: ["ACME 12.3"]
    rationale: Legal asks for it.
    resources:
      - file: {path: /etc/acme-banner, mode: "0644", uid: 0, gid: 0, content: "keep out\n"}
`
	waivedFault = "network-syn-floods-survived"
	siteWaivers = "waivers:\n  - {control: " + waivedFault + ", reason: the lab asks for it, owner: the tests, expires: 2099-12-31}\n"
)

// TestBootMember boots an image with a custom control, and with a failing control that has a waiver. The second boot is unsealed and has a token for the agent, so
// that the report reaches stage member.
func TestBootMember(t *testing.T) {
	t.Parallel()
	err := bake(t.Context(), recipe{
		name: "member", controls: siteControls, waivers: siteWaivers,
		drift: []overlay.Fragment{sysctlFault("net.ipv4.tcp_syncookies", "0")},
	})
	if err != nil {
		t.Fatal(err)
	}
	config := qemu.Config{Disk: newDisk(t, filepath.Join(workDir, "member", "disk.raw")), UUID: qemu.NewUUID()}
	first := start(t, config)
	document := verdictOf(t, first)
	requirePass(t, document)
	requireOutcome(t, document, "acme-banner-shown", control.Pass)
	requireOutcome(t, document, waivedFault, control.Waived)
	metrics, err := first.Metrics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if want := `hostcheck_waiver_expiry_timestamp_seconds{check="` + waivedFault + `"}`; !strings.Contains(string(metrics), want) {
		t.Errorf("the metrics lack %s", want)
	}
	requireOutcome(t, document, "api-audit-devices-two", control.Pending)
	key, token := becomeCluster(t, first)
	powerOff(t, first)

	config.Credentials = []qemu.Credential{{Name: node.CredentialToken, Value: reference.NewSecret([]byte(token))}}
	second := start(t, config)
	requirePass(t, verdictOf(t, second))
	if _, err := vaultOf(t, second).Sys().UnsealWithContext(t.Context(), key); err != nil {
		t.Fatal(err)
	}
	document = awaitStage(t, second, control.StageMember)
	if document.Verdict != check.Pass {
		t.Errorf("%v", &imagelab.VerdictError{Report: document})
	}
	for _, id := range []string{"api-audit-devices-two", "api-audit-values-hashed", "api-audit-files-confined", "api-root-tokens-none",
		"api-user-lockout-effective", "api-autopilot-healthy", "api-autopilot-cleanup-bounded", "api-autopilot-thresholds-sane"} {
		requireOutcome(t, document, id, control.Pass)
	}
	for _, c := range document.Controls {
		if c.Outcome == control.Unknown || c.Outcome == control.Pending {
			t.Errorf("%s is %s: %+v", c.ID, c.Outcome, c.Observations)
		}
	}
	powerOff(t, second)
	requireUndisturbed(t, second, "vault")
}

// becomeCluster initialises the server and configures it for the controls of stage member. It returns the unseal key and a token with the agent's policy, and revokes
// the root token.
func becomeCluster(t *testing.T, node *imagelab.Node) (key, token string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), loadTimeout)
	defer cancel()
	client := vaultOf(t, node)
	initialised, err := client.Sys().InitWithContext(ctx, &vault.InitRequest{SecretShares: 1, SecretThreshold: 1})
	if err != nil {
		t.Fatal(err)
	}
	key = initialised.Keys[0]
	client.SetToken(initialised.RootToken)
	_, err = client.Sys().UnsealWithContext(ctx, key)
	must.NoError(t, err)
	awaitActive(t, ctx, client)
	sys := client.Sys()
	must.NoError(t, vmcluster.EnableAudit(ctx, client))
	must.NoError(t, vmcluster.ConfigureAutopilot(ctx, client, true, 3))
	must.NoError(t, sys.EnableAuthWithOptionsWithContext(ctx, "userpass", &vault.EnableAuthOptions{Type: "userpass"}))
	must.NoError(t, sys.PutPolicyWithContext(ctx, "strongroom-agent", bootstrap.AgentPolicy))
	secret, err := client.Auth().Token().CreateOrphanWithContext(ctx, &vault.TokenCreateRequest{
		Period: "72h", Policies: []string{"strongroom-agent"}, NoDefaultPolicy: true, DisplayName: "strongroom-agent",
	})
	must.NoError(t, err)
	must.NoError(t, client.Auth().Token().RevokeSelfWithContext(ctx, ""))
	return key, secret.Auth.ClientToken
}

// awaitStage waits for a passing report of a stage, since the server may not be ready for the first ones. After the timeout it returns the last one.
func awaitStage(t *testing.T, node *imagelab.Node, stage control.Stage) *report.Document {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	var last *report.Document
	for {
		d, _, err := node.Report(ctx)
		if err == nil && d.Stage == stage {
			last = d
			if d.Verdict == check.Pass && d.Summary[control.Unknown.String()] == 0 {
				return d
			}
		}
		select {
		case <-ctx.Done():
			if last == nil {
				t.Fatalf("no report of stage %s: %v", stage, err)
			}
			return last
		case <-time.After(pollInterval):
		}
	}
}
