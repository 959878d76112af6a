package appraise_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest"
	logs "github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var (
	kernel    = measure.Digest{1}
	calling   = logs.Action(4, "Calling EFI Application from Boot Option")
	separator = logs.Separator(4)
)

// booted returns the registers and the event log of a machine, without a quote.
func booted(events ...logs.Event) *attest.Document {
	log := logs.Log(events)
	d := &attest.Document{EventLog: log.Bytes()}
	for _, index := range []int{4, 7, 11, 12} {
		value := log.PCR(index)
		d.PCRs = append(d.PCRs, attest.PCR{Index: index, SHA256: value[:]})
	}
	return d
}

func imageOf(k measure.Kernel) []measure.Statement {
	k.PCR11 = []measure.PhaseValue{{}}
	return []measure.Statement{{Kernels: []measure.Kernel{k}}}
}

func wantRefusal(t *testing.T, err error, reason string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), reason) {
		t.Errorf("got %v, want %q", err, reason)
	}
}

// The measurements of every release have these fields. With one slot, none has the digest of the embedded kernel.
func TestImageIsAcceptedWhetherOrNotFirmwareAnnouncesIt(t *testing.T) {
	linux, other := measure.Digest{2}, measure.Digest{3}
	images := imageOf(measure.Kernel{PCR4: measure.PCR4(kernel), PCR4Open: measure.PCR4(kernel, linux)})
	for _, firmware := range []logs.Log{{calling, separator}, {separator}} {
		check := func(programs ...measure.Digest) error {
			log := slices.Clone(firmware)
			for _, program := range programs {
				log = append(log, logs.Program(program))
			}
			return appraise.CheckImages(booted(log...), images, nil)
		}
		must.NoError(t, check(kernel))
		must.NoError(t, check(kernel, linux))
		wantRefusal(t, check(other), "pcr 4")
		wantRefusal(t, check(kernel, other), "pcr 4")
		wantRefusal(t, check(other, kernel), other.String())
	}
}

func TestExpectedValueNeedsNoEventLog(t *testing.T) {
	images := imageOf(measure.Kernel{PCR4: measure.PCR4(kernel)})
	d := booted(calling, separator, logs.Program(kernel))
	d.EventLog = nil
	must.NoError(t, appraise.CheckImages(d, images, nil))

	d = booted(separator, logs.Program(kernel))
	d.EventLog = nil
	wantRefusal(t, appraise.CheckImages(d, images, nil), "no event log")
}

func TestKeptLoaderIsAcceptedOnOtherFirmware(t *testing.T) {
	behind := func(loader measure.Digest) []measure.Statement {
		return imageOf(measure.Kernel{Authenticode: kernel}.StartedBy(measure.Loader{Name: "systemd-boot 257", Authenticode: loader}))
	}
	first, next := measure.Digest{8}, measure.Digest{9}
	d := booted(separator, logs.Program(first), logs.Program(kernel))
	must.NoError(t, appraise.CheckImages(d, behind(next), behind(first)))
	wantRefusal(t, appraise.CheckImages(d, behind(next), nil), "pcr 4")
}

func TestRefusalIsAboutTheImageThatFitsBest(t *testing.T) {
	newer := imageOf(measure.Kernel{PCR4: measure.PCR4(measure.Digest{2})})
	newer[0].Kernels[0].PCR11[0].SHA256 = measure.Digest{2}
	running := imageOf(measure.Kernel{PCR4: measure.PCR4(kernel)})
	d := booted(logs.Program(measure.Digest{3}), separator, logs.Program(kernel))
	wantRefusal(t, appraise.CheckImages(d, slices.Concat(newer, running), nil), "before the image")
	wantRefusal(t, appraise.CheckImages(d, slices.Concat(running, newer), nil), "before the image")
}

func TestOnlyTheImagesValuesAreComparedThroughTheEventLog(t *testing.T) {
	keys := logs.Boot(true, "db", []byte("certificate"))
	image := imageOf(measure.Kernel{PCR4: measure.PCR4(kernel), Firmware: []measure.FirmwareValue{{PCR7: keys.PCR(7)}}})[0]
	d := booted(slices.Concat(logs.Log{logs.Action(7, "DMA Protection Disabled")}, keys, logs.Log{separator, logs.Program(kernel)})...)
	wantRegisters := func(want appraise.Expectation, pass bool) {
		t.Helper()
		r := must.Get(appraise.Verify(d, want))
		for _, name := range []string{"pcr 4", "pcr 7"} {
			c := r.Checks[slices.IndexFunc(r.Checks, func(c appraise.Check) bool { return c.Name == name })]
			if c.Pass != pass {
				t.Errorf("got %+v", c)
			}
		}
		if !strings.Contains(strings.Join(r.Notes, "\n"), "DMA") {
			t.Errorf("no note about DMA: %q", r.Notes)
		}
	}
	wantRegisters(appraise.Expectation{Measurements: &image}, true)
	wantRegisters(appraise.Expectation{PCRs: map[int]measure.Digest{4: measure.PCR4(kernel), 7: keys.PCR(7)}}, false)
}
