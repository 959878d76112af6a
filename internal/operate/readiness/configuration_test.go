package readiness

import (
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
)

func TestAFailedConfigurationKeepsItsHint(t *testing.T) {
	failure := check.DecodeConfigureFailure(check.EncodeConfigureFailure(hints.With(errors.New("no licence"), "add one")))
	for want, n := range map[string]*operator.NodeStatus{
		"no licence; add one":      {ConfigureError: failure.Text, ConfigureMessage: failure.Message, ConfigureHint: failure.Hint},
		"no licence hint: add one": {ConfigureError: failure.Text}, // as 0.5.0 sends it
	} {
		if got := configurationCause(n).String(); got != "the node cannot apply its node.hcl: "+want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
