package rehearse

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/operate/restore"
)

func TestRehearsalHasTheLimitsOfTheNode(t *testing.T) {
	today := checktest.Compile(t, checktest.Profile()).Profile.Parameters
	brief, older := maps.Clone(today), maps.Clone(today)
	brief["upload_timeout"] = "90s"
	delete(older, "upload_timeout")
	large := restore.Result{Room: 300e6}
	for name, c := range map[string]struct {
		node              Node
		listener, refusal string
	}{
		"the defaults":      {Node{}, `http_read_timeout = "2h"`, ""},
		"an image":          {Node{Parameters: brief, Room: 300e6}, `http_read_timeout = "90s"`, ""},
		"a small partition": {Node{Room: 299e6}, `http_read_timeout = "2h"`, "needs up to 300.0 MB, and its data partition has 299.0 MB"},
	} {
		l, err := c.node.limits()
		if err != nil || strings.TrimSpace(l.listener) != c.listener {
			t.Errorf("%s: the listener has %q, %v", name, l.listener, err)
		}
		if err := l.allow(large); (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(hints.Render(err), c.refusal) {
			t.Errorf("%s: %v, want %q", name, err, c.refusal)
		}
	}
	if _, err := (Node{Parameters: older}).limits(); !errors.Is(err, feature.ErrTooOld) {
		t.Errorf("an older image: %v", err)
	}
}
