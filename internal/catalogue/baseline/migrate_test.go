package baseline_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldWaiverOfAnExistingHostStillApplies(t *testing.T) {
	w := must.Get(baseline.ParseWaivers("waivers.yaml", surface.Data(t, "a84684a9/waivers.yaml")))
	b := unmanaged.Baseline(must.Get(hardening.Guide()))
	must.NoError(t, b.Waive(w, func(control.Waiver) bool { return false }))
	if b.Waiver("ssh-absent") == nil {
		t.Errorf("the waivers are %+v", b.Waivers)
	}
}

func TestOldIDsInWaiversAreTranslated(t *testing.T) {
	guide, err := hardening.Guide()
	must.NoError(t, err)
	entry := func(id, owner string) string {
		return "  - {control: " + id + ", reason: migration, owner: " + owner + ", expires: 2027-01-31}\n"
	}
	const current, old = "memory-swap-off", "memory-not-swapped"
	namesake := baseline.File{Name: "site.yaml", Content: []byte(strings.Replace(goodSite, "acme-swap-quiet", old, 1))}
	withNamesake := must.Get(must.Get(site(t, namesake)).Compile(checktest.Profile()))
	for _, c := range []struct {
		host     *baseline.Baseline
		entries  string
		id, want string // the control of this host, and the owner of its waiver
	}{
		{checktest.Compile(t, checktest.Profile()), entry(old, "old"), current, "old"},
		{unmanaged.Baseline(guide), entry(old, "old"), current, "old"},
		{unmanaged.Baseline(guide), entry(current, "new"), current, "new"},
		{checktest.Compile(t, checktest.Profile()), entry(old, "old") + entry(current, "new"), current, "new"},
		{unmanaged.Baseline(guide), entry(old, "old") + entry(current, "new"), current, "new"},
		{withNamesake, entry(old, "site"), old, "site"},
	} {
		w, err := baseline.ParseWaivers("waivers.yaml", []byte("waivers:\n"+c.entries))
		must.NoError(t, err)
		must.NoError(t, c.host.Waive(w, control.Lapsed(bakedAt)))
		if got := c.host.Waiver(c.id); got == nil || got.Owner != c.want || len(c.host.Waivers) != 1 {
			t.Errorf("%s: the waivers are %+v, want one of %s for %s", c.entries, c.host.Waivers, c.want, c.id)
		}
	}
}
