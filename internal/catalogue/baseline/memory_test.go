package baseline_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestASiteControlThatSizesTheServersMemoryIsFound(t *testing.T) {
	const dropIn = "/etc/systemd/system/vault.service.d/a.conf"
	for name, c := range map[string]struct {
		resources []string
		want      bool
	}{
		"another variable": {[]string{serverSettings("a", "Environment: GOMAXPROCS=2")}, false},
		"a variable":       {[]string{serverSettings("a", "Environment: GOGC=100")}, true},
		"a limit":          {[]string{serverSettings("a", "MemoryMax: 80%")}, true},
		"a drop-in":        {[]string{siteFile(dropIn, `[Service]\nEnvironment=GOMEMLIMIT=1GiB\n`)}, true},
		"a file":           {[]string{serverSettings("a", "EnvironmentFile: /etc/a.env"), siteFile("/etc/a.env", `GOGC=50\n`)}, true},
	} {
		onNode, _, err := baseline.DecodeBytes(must.Get(withResources(t, checktest.Profile(), c.resources...).JSON()))
		must.NoError(t, err)
		if got := must.Get(onNode.SizesMemoryOf("vault.service")); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
