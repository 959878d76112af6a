package resource_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

func TestAuditDevicesThatDiscardDoNotCount(t *testing.T) {
	two := &resource.AuditDevices{Name: "two", Devices: 2, Kinds: 2}
	for file, want := range map[string]control.Outcome{
		"/var/log/vault/audit.log": control.Pass, "discard": control.Fail, "/dev/null": control.Fail,
	} {
		h := hosttest.New().SetAuditDevices(host.AuditDevice{Path: "syslog/", Type: "syslog"},
			host.AuditDevice{Path: "file/", Type: "file", Options: map[string]string{"file_path": file}})
		if got := control.Worst(two.Verify(t.Context(), h, control.StageMember)); got != want {
			t.Errorf("%s: %s, want %s", file, got, want)
		}
	}
}
