package resource_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

func TestUnitIsAllowedOnlyWhileItsSetHasElements(t *testing.T) {
	u := &resource.Units{Allow: []string{"a.service"}, AllowFor: map[string]string{"b.service": "operators"}}
	running := func(unit string, clients ...string) *hosttest.Host {
		sets := []nft.Set{{Name: "operators4", Elements: clients}}
		return hosttest.New().SetUnits(host.UnitStatus{Name: unit, ActiveState: "active"}).
			SetRuleset(nft.Ruleset{Tables: []nft.Table{{Name: resource.FirewallTable, Sets: sets}}})
	}
	expect(t, u, running("b.service", "192.0.2.9"), control.Pass, "")
	expect(t, u, running("b.service"), control.Fail, "b.service (active)")
	expect(t, u, running("c.service", "192.0.2.9"), control.Fail, "c.service (active)")
	expect(t, u, running("b.service").FailFact("Ruleset", errDenied), control.Unknown, "permission denied")
}

func TestWorkerThatIsMissingFromTheListOfUnitsIsOwned(t *testing.T) {
	for _, worker := range []string{"hostcheck-operator-status@3-412-801.service", "hostcheck-raft@1-1103-0.service", "once.service"} {
		during := func(load string) *hosttest.Host {
			return hosttest.New().SetUnits().SetUnit(host.Unit{Name: worker, LoadState: load}).SetProcesses(host.ProcessSummary{
				PID: 9, Parent: 1, Name: "hostcheck", ControlGroup: "/system.slice/system-worker.slice/" + worker,
			})
		}
		expect(t, &resource.Processes{}, during("loaded"), control.Pass, "")
		expect(t, &resource.Processes{}, during("not-found"), control.Fail, worker)
	}
}

func TestProcessThatLivesOnInAnInactiveServiceIsNotOwned(t *testing.T) {
	const unit = "modprobe@x.service"
	in := func(state string) *hosttest.Host {
		h := hosttest.New().SetUnits().SetUnit(host.Unit{Name: unit, LoadState: "loaded", ActiveState: state})
		return h.SetProcesses(host.ProcessSummary{PID: 9, Parent: 1, Name: "nc", ControlGroup: "/system.slice/" + unit})
	}
	expect(t, &resource.Processes{}, in("inactive"), control.Pass, "")
	expect(t, &resource.Processes{}, in("active").File("/proc/9/status", ""), control.Pass, "")
	expect(t, &resource.Processes{}, in("inactive").File("/proc/9/status", ""), control.Fail, unit)
}
