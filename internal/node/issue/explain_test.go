package issue

import (
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

func TestRefusedDateNamesTheRemedy(t *testing.T) {
	got := hints.Render(explainOwn(errors.New("failed to verify client's certificate: x509: certificate has expired or is not yet valid")))
	if !strings.Contains(got, "clocks") || !strings.Contains(got, node.SignCommand) {
		t.Errorf("got %q", got)
	}
}
