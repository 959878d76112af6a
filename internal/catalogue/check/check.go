// Package check verifies a host against a baseline, with a timeout for each control. A check that panics or times out makes
// its control unknown, never a pass or a crash.
package check

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// Options of a run. The zero value is usable.
type Options struct {
	Parallel int           // controls at once; 0 means 4
	Timeout  time.Duration // for one control; 0 means 20 s, long enough for a slow machine, since it is for reads that hang
	Now      func() time.Time
	// Progress returns a number that grows while a large file is read, such as [host.BytesHashed]. A control then gets
	// one more Timeout whenever the number has grown in the last. nil: Timeout is final.
	Progress func() int64
	// Slow is told the id of a control each time that it gets more time; it may be nil.
	Slow func(id string)
}

// Verdict is the result of a run.
type Verdict string

const (
	Pass    Verdict = "pass"    // every must control passes or is pending
	Fail    Verdict = "fail"    // a must control failed
	Unknown Verdict = "unknown" // no must control failed, but one could not be checked
)

// Report is the result of a run. internal/catalogue/report writes it in the formats that people and
// programs read.
type Report struct {
	Baseline string // digest of the baseline's bytes
	Profile  control.Profile
	Stage    control.Stage
	Verdict  Verdict
	Identity Identity
	Started  time.Time
	Duration time.Duration
	Controls []ControlResult
	Guide    []GuideResult // in the guide's order

	GuideSource control.Guide // which document the items are of; its own list of items is empty
}

// GuideResult is the result for one item of the hardening guide.
type GuideResult struct {
	Item     control.GuideItem
	Outcome  control.Outcome // the worst of its controls; not applicable when the item cannot be verified on a host
	Controls []string        // ids of the controls that cite it
	Reason   string          // of an item that cannot be verified on a host
}

// Identity names the machine and the image. Fields that could not be read are empty.
type Identity struct {
	Hostname     string
	MachineID    string
	NodeID       string
	ImageID      string
	ImageVersion string
	RootHash     string
	Kernel       string
	// Platform is the tier of the hardening guide: "metal", "vm" or "container". Virtualization is systemd's
	// identifier, as systemd-detect-virt prints it: "kvm", "amazon", "docker"; empty on metal.
	Platform       string
	Virtualization string
}

// ControlResult is the result for one control.
type ControlResult struct {
	Control      control.Control
	Outcome      control.Outcome
	Observations []control.Observation
	Waiver       *control.Waiver // the waiver that names this control, expired or not
}

// Run verifies a host. digest is that of the baseline's bytes as they were read. When the context is cancelled, the remaining
// controls are unknown.
func Run(ctx context.Context, b *baseline.Baseline, digest string, h host.Host, stage control.Stage, opts Options) *Report {
	now := opts.Now
	if now == nil {
		now = time.Now
	}
	r := &Report{Baseline: digest, Profile: b.Profile, Stage: stage, Started: now().UTC(), Controls: make([]ControlResult, len(b.Controls))}
	if live, ok := h.(interface{ ExpectUnits(names []string) }); ok {
		live.ExpectUnits(unitsOf(b))
	}
	h = tolerateGenerateRoot(b, &snapshot{Host: h}, stage)
	next := make(chan int)
	var wg sync.WaitGroup
	for range max(1, orDefault(opts.Parallel, 4)) {
		wg.Go(func() {
			w := newWorker(b, h, stage)
			defer func() { w.end() }()
			for i := range next {
				c := b.Controls[i]
				obs, ok := w.check(ctx, c, opts)
				if !ok {
					w = newWorker(b, h, stage)
				}
				waiver := b.Waiver(c.ID)
				waive(obs, waiver, r.Started)
				r.Controls[i] = ControlResult{Control: c, Outcome: control.Worst(obs), Observations: obs, Waiver: waiver}
			}
		})
	}
	for i := range b.Controls {
		next <- i
	}
	close(next)
	wg.Wait()
	r.Guide = coverage(b.Guide, r.Controls)
	r.GuideSource = control.Guide{Name: b.Guide.Name, Revision: b.Guide.Revision, URL: b.Guide.URL}
	r.Identity = identify(ctx, h, stage)
	r.Verdict = verdict(r.Controls)
	r.Duration = now().Sub(r.Started)
	return r
}

// unitsOf lists the units whose status the controls read.
func unitsOf(b *baseline.Baseline) []string {
	var names []string
	for _, c := range b.Controls {
		for _, res := range c.Resources {
			if u, ok := res.(*resource.UnitState); ok {
				names = append(names, u.Unit())
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// One checks a single control and reads nothing from the host that this control does not need.
func One(ctx context.Context, b *baseline.Baseline, c control.Control, h host.Host, stage control.Stage) ControlResult {
	w := newWorker(b, &snapshot{Host: h}, stage)
	obs, ok := w.check(ctx, c, Options{Timeout: math.MaxInt64}) // only ctx limits it
	if ok {
		w.end()
	}
	return ControlResult{Control: c, Outcome: control.Worst(obs), Observations: obs}
}

func orDefault[T int | time.Duration](v, d T) T {
	if v == 0 {
		return d
	}
	return v
}

func verdict(results []ControlResult) Verdict {
	v := Pass
	for _, c := range results {
		if c.Control.Severity != control.Must {
			continue
		}
		switch c.Outcome {
		case control.Fail:
			return Fail
		case control.Unknown:
			v = Unknown
		}
	}
	return v
}

// unknown is the observation of a control that could not be checked as a whole. It names a resource of the host if the control contains one,
// so that it is not taken for a finding that all nodes share.
func unknown(c control.Control, err error) control.Observation {
	own := slices.IndexFunc(c.Resources, func(r control.Resource) bool { return !resource.Shared(r.Key().Kind, "") })
	return control.Observation{Resource: c.Resources[max(own, 0)].Key(), Layer: control.Effective, Outcome: control.Unknown, Source: "hostcheck", Err: err}
}

func pending(res control.Resource, stage control.Stage) control.Observation {
	return control.Observation{
		Resource: res.Key(), Layer: control.Effective, Outcome: control.Pending,
		Source: "stage " + stage.String(), Want: "checked at stage " + stage.String(),
	}
}
