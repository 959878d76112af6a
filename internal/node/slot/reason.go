package slot

import (
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// Reason explains why the running trial is not permanent, from the gate's report at reportPath.
func (n Node) Reason(reportPath string) string {
	reason := n.gateReason(reportPath)
	if failure, err := n.read(check.ConfigureErrorPath); err == nil && len(failure) > 0 {
		return "the node could not be configured (" + strings.Join(strings.Fields(check.DecodeConfigureFailure(failure).Text), " ") + "), and " + reason
	}
	return reason
}

func (n Node) gateReason(reportPath string) string {
	f, err := os.Open(n.path(reportPath))
	if err != nil {
		return "the gate did not run before the deadline"
	}
	defer f.Close()
	document, err := report.ReadJSON(f)
	switch {
	case err != nil:
		return "the gate's report is unreadable: " + hints.Render(err)
	case len(document.Blocking()) > 0:
		return "the gate failed: " + document.Blocking().String()
	case n.awaitsOperator():
		return notReached
	}
	return "the gate passed, but hostcheck-slot-accept.service did not make the image permanent"
}
