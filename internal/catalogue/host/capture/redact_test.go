package capture

import (
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
)

func TestTheErrorOfConfigureIsRedactedAsText(t *testing.T) {
	record := check.EncodeConfigureFailure(hints.With(errors.New(`refused: password="planted value"`), "correct it"))
	got := check.DecodeConfigureFailure(redactFile(check.ConfigureErrorPath, record)).Text
	if want := "refused: password=\"[redacted]\"\n  hint: correct it"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
