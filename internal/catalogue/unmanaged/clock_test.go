package unmanaged_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

func TestTheFixForTheClockAddsNoSecondService(t *testing.T) {
	adrift := func(m *machine) { m.SetClock(host.Clock{}) }
	expect(t, "clock-synchronised", []finding{
		{"just before systemd-timesyncd asks again", func(m *machine) {
			m.SetClock(host.Clock{Synchronised: true, MaxErrorMicroseconds: 1_024_000})
		}, control.Pass, "", ""},
		{"one service is installed and another runs", both(adrift, func(m *machine) {
			m.SetUnit(host.Unit{Name: "chrony.service", ActiveState: "inactive"}).SetUnit(host.Unit{Name: "ntpsec.service", ActiveState: "active"})
		}), control.Fail, "ntpsec.service runs", "systemctl enable"},
		{"a daemon without a known unit", both(adrift, runs(50, 1, "ntpd", 0, "/")), control.Fail, "ntpd runs", "install"},
		{"a container", both(adrift, func(m *machine) { m.SetVirtualization("lxc") }), control.Fail, "this container", "install"},
		{"no systemd", both(adrift, withoutSystemd), control.Fail, "# install and start", "apt-get"},
	})
}
