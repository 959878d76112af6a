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
	n := &operator.NodeStatus{ConfigureError: failure.Text, ConfigureMessage: failure.Message, ConfigureHint: failure.Hint}
	if got := configurationCause(n).String(); got != "the node cannot apply its node.hcl: no licence; add one" {
		t.Errorf("got %q", got)
	}
}
