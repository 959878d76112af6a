package drill

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEachDrillNamesATopicOfTheManual(t *testing.T) {
	pages := docstest.Pages(t, "../../../..")
	for _, d := range All {
		mark := "<!-- topic: " + d.topic + " -->"
		if !slices.ContainsFunc(pages, func(p docstest.Page) bool { return strings.Contains(p.Text, mark) }) {
			t.Errorf("%s: no page contains %s", d.Name, mark)
		}
	}
}

func TestOnlyAcknowledgedWritesCountAsLost(t *testing.T) {
	api := func(_ context.Context, method, path string, _, out any) error {
		if method == http.MethodGet {
			return json.Unmarshal([]byte(`{"data": {"keys": ["4", "1"]}}`), out)
		}
		if path == engine+"/writes/2" {
			return errors.New("sealed")
		}
		return nil
	}
	var r Record
	for range 4 {
		_ = r.write(t.Context(), api) // The second one fails.
	}
	if lost := must.Get(r.lostWrites(t.Context(), api)); !slices.Equal(lost, []int64{3}) {
		t.Errorf("lost: %v", lost)
	}
}
