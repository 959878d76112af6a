package nodestatus

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

func TestUnusedAuditDeviceIsAFindingButLeavesTheNodeInService(t *testing.T) {
	b := checktest.Compile(t, checktest.Profile())
	for want, device := range map[control.Outcome]host.AuditDevice{
		control.Pass:    {Path: "syslog/", Type: "syslog"},
		control.Fail:    {Path: "syslog/", Type: "syslog", Unused: true},
		control.Unknown: {Path: "syslog/", Type: "syslog", UseError: "timed out"},
	} {
		h := checktest.Node(t, b)
		h.SetAuditDevices(host.AuditDevice{Path: "socket/", Type: "socket"}, device)
		d := report.New(check.Run(t.Context(), b, "", h, control.StageMember, check.Options{}), "")
		for _, c := range d.Controls {
			if c.ID == "api-audit-devices-two" && c.Outcome != want {
				t.Errorf("with %+v the control is %s", device, c.Outcome)
			}
		}
		status := operator.NodeStatus{Verdict: summarize(d, d.Verdict, d.Blocking())}
		findings := strings.Join(status.Findings(status.Time), "; ")
		if strings.Contains(findings, "without the audit device syslog/") != device.Unused || d.Verdict != check.Pass {
			t.Errorf("with %+v the verdict is %s, and the findings are %q", device, d.Verdict, findings)
		}
	}
}
