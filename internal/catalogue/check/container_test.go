package check_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func containerProfile() control.Profile {
	p := checktest.Profile()
	p.Platform = control.Container
	return p
}

func TestContainerReportsEveryControlAndPassesNoneThatItCannotMeet(t *testing.T) {
	b := checktest.Compile(t, containerProfile())
	r := check.Run(t.Context(), b, "", checktest.Node(t, b), control.StageRun, check.Options{})
	if r.Verdict != check.Pass {
		t.Errorf("the verdict is %s", r.Verdict)
	}
	outcomes := map[string]control.Outcome{}
	for _, c := range r.Controls {
		outcomes[c.Control.ID] = c.Outcome
		if c.Outcome == control.Fail {
			t.Errorf("%s fails: %+v", c.Control.ID, c.Observations)
		}
	}
	for _, item := range r.Guide {
		outcomes[item.Item.ID] = item.Outcome
	}
	for _, c := range checktest.Compile(t, checktest.Profile()).Controls {
		if _, reported := outcomes[c.ID]; !reported {
			t.Errorf("%s is missing", c.ID)
		}
	}
	// Of clock-disciplined and of the guide's item about swap, some parts pass.
	for _, id := range []string{"root-verity", "vault-apparmor-enforced", "clock-disciplined", "B4"} {
		if outcomes[id] != control.NotApplicable {
			t.Errorf("%s is %s", id, outcomes[id])
		}
	}
}

func TestImagesOfMachinesAndOfContainersCannotBeExchanged(t *testing.T) {
	lab := checktest.Compile(t, containerProfile())
	h := checktest.Node(t, lab)
	production := checktest.Compile(t, checktest.Profile())
	verity, _ := production.Find("root-verity")
	if got := check.One(t.Context(), production, verity, h, control.StageBoot).Outcome; got != control.Fail {
		t.Errorf("in a container, root-verity of a machine's image is %s", got)
	}
	h.SetVirtualization("kvm")
	if got := check.Run(t.Context(), lab, "", h, control.StageBoot, check.Options{}).Verdict; got != check.Fail {
		t.Errorf("on a machine, the verdict of a container's image is %s", got)
	}
	for _, c := range production.Controls {
		for _, r := range c.Resources {
			if _, isExcused := r.(*resource.Unavailable); isExcused {
				t.Errorf("a machine's image excuses %s", c.ID)
			}
		}
	}
}

func TestContainerHasNoSettingForTheKernelOfItsHost(t *testing.T) {
	for _, f := range must.Get(checktest.Compile(t, containerProfile()).Overlay()).Fragments() {
		isSysctl := strings.Contains(f.Path, "/sysctl.d/") || strings.Contains(f.Path, "/kernel-lock.d/")
		if isSysctl && !strings.Contains(string(f.Content), "net.ipv") {
			t.Errorf("%s contains %s", f.Path, f.Content)
		}
	}
}
