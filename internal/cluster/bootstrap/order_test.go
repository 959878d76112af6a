package bootstrap

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestSecondProcessIsRefusedAtEveryPointOfTheFirst(t *testing.T) {
	w := newWorld(t, servertest.Product().ID, servertest.Variable())
	second := w.start(1, w.seal).machine().options
	first := second
	first.Reached = func(point string) error {
		if p := must.Get(readProgress(first.Directory)); p.Finished != nil {
			return nil
		}
		if err := Run(t.Context(), second); err == nil || !strings.Contains(err.Error(), "another process") {
			t.Fatalf("at %q the second process returns %v", point, err)
		}
		return nil
	}
	must.NoError(t, Run(t.Context(), first))
	must.NoError(t, Run(t.Context(), second))
}
