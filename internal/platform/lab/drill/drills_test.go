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

func TestEachLabStagesOrRefusesEachDrill(t *testing.T) {
	sameName := func(a, b Step) bool { return a.Name == b.Name }
	for _, d := range All {
		if s := new(imageCluster).scenarios()[d.Name]; s.stage == nil || !slices.EqualFunc(s.steps, d.Steps, sameName) {
			t.Errorf("%s on an image: %+v", d.Name, s)
		}
		if s := new(directoryCluster).scenarios()[d.Name]; (s.stage == nil) == (s.refusal == nil) {
			t.Errorf("%s on a directory: %+v", d.Name, s)
		}
	}
}

func TestEachDrillNamesATopicOfTheManual(t *testing.T) {
	pages := docstest.Pages(t, "../../../..")
	for _, d := range All {
		mark := "<!-- topic: " + topics[d.Name] + " -->"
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
