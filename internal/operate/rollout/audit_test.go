package rollout

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

func TestRolloutComparesDeclaredAuditDevices(t *testing.T) {
	const sanitized = "sys/config/state/sanitized"
	same := auditdevice.Device{Type: "file", Options: map[string]string{"file_path": "/var/log/vault/audit.log"}}
	for want, c := range map[string]struct {
		declared auditdevice.Table
		origins  string
	}{
		"<nil>":                         {auditdevice.Table{"file/": same}, "403!denied"},
		"through the API":               {auditdevice.Table{"file/": same}, "{}"},
		"differs from the stored one":   {auditdevice.Table{"file/": {Type: "file"}}, `{"audits": [{"path": "file"}]}`},
		"would remove the audit device": {auditdevice.Table{"syslog/": {Type: "syslog"}}, "403!denied"},
	} {
		play(t, 3, func(t *testing.T, p *played) {
			r := p.handBuilt(map[string]string{sanitized: c.origins})
			must.NoError(t, r.Target.Declare(c.declared))
			err := r.Apply(t.Context())
			if got := fmt.Sprint(err, hints.Of(err)); !strings.Contains(got, want) || err != nil && !strings.Contains(got, "nothing was changed") {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}

// behindStandby is a cluster whose active node lists other audit devices than the server at its address.
type behindStandby struct {
	API
	devices string
	asked   bool
}

func (b *behindStandby) readerOf(Member) vault.Reader {
	return func(_ context.Context, path string, out any) error {
		b.asked = true
		if path != "sys/audit" {
			return &vault.ResponseError{Path: path, StatusCode: http.StatusForbidden}
		}
		return json.Unmarshal([]byte(`{"data": {`+b.devices+`}}`), out)
	}
}

func TestRolloutConnectsToTheActiveNodeOnlyToRuleOutARemovedDevice(t *testing.T) {
	const current = `"now/": {"type": "syslog"}`
	for name, c := range map[string]struct {
		removed, declared, want string
		asks                    bool
	}{
		"nothing is in the way":    {"", "now/", "<nil>", false},
		"a removed socket":         {`, "old/": {"type": "socket"}`, "now/", "<nil>", true},
		"a name that was used too": {`, "old/": {"type": "syslog", "local": true}`, "old/", "old/ differs", false},
	} {
		play(t, 3, func(t *testing.T, p *played) {
			r := p.handBuilt(map[string]string{
				"sys/audit":                  "{" + current + c.removed + "}",
				"sys/config/state/sanitized": "403!denied",
			})
			r.Target.Server = "openbao"
			must.NoError(t, r.Target.Declare(auditdevice.Table{c.declared: {Type: "syslog"}}))
			api := &behindStandby{API: r.Cluster, devices: current}
			err := r.Target.Fits(t.Context(), api, Cluster{})
			if !strings.Contains(fmt.Sprint(err), c.want) || api.asked != c.asks {
				t.Errorf("%s: got %v, want %q; connected: %t", name, err, c.want, api.asked)
			}
		})
	}
}
