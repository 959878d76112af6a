package report

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// HostVerdict is the verdict without the findings that reach all nodes at once: a waiver that has expired, and what [resource.Shared] lists. It
// decides whether a server may start, keep running and take traffic. Bakes, new joins and alerts go by Verdict, which counts every finding.
//
// It needs nothing but the controls of the report, so it also works for a stored report.
func (d *Document) HostVerdict() check.Verdict {
	if d.Verdict == check.Pass || len(d.Blocking()) == 0 {
		return d.Verdict
	}
	verdict := check.Pass
	for _, c := range d.Unsafe() {
		if c.hostOutcome() == control.Fail {
			return check.Fail
		}
		verdict = check.Unknown
	}
	return verdict
}

// Unsafe returns the controls that count for HostVerdict.
func (d *Document) Unsafe() Controls {
	return slices.DeleteFunc(d.Blocking(), (*Control).tolerated)
}

// tolerated reports whether a must control fails or is unknown only for reasons that reach all nodes at once.
func (c *Control) tolerated() bool {
	return c.Severity == control.Must && c.Failed() && c.hostOutcome() == control.Pass
}

// hostOutcome is Fail, Unknown or Pass for a control that needs attention. An expired waiver excuses what it covered before, so never an unknown.
func (c *Control) hostOutcome() control.Outcome {
	outcome, explained := control.Pass, false
	for _, o := range c.Observations {
		if o.Outcome != control.Fail && o.Outcome != control.Unknown {
			continue
		}
		explained = true
		kind, _, _ := strings.Cut(o.Resource, ":")
		if resource.Shared(kind, o.Source) || o.Outcome == control.Fail && c.Waiver != nil {
			continue
		}
		outcome = control.WorstOutcome([]control.Outcome{outcome, o.Outcome})
	}
	if !explained {
		return c.Outcome
	}
	return outcome
}
