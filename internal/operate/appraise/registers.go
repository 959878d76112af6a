package appraise

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/image/measure"
)

// The registers that an image determines, alone or with its firmware.
const (
	pcrLoader     = 4
	pcrSecureBoot = 7
	pcrKernel     = 11
	pcrAdded      = 12 // kernel command line and credentials from outside of the image
)

// checkPCRs compares the registers with the measured kernel that matches best. All registers must match the same kernel.
func (r *Result) checkPCRs(d *attest.Document, want Expectation) {
	got := valuesOf(d)
	var best []Check
	var kernel, phase string
	if want.Measurements != nil {
		for i, k := range want.Measurements.Kernels {
			checks, at := checkKernel(k, got, d.EventLog, want.PCRs)
			if i == 0 || fitsBetter(checks, best) {
				best, kernel, phase = checks, k.Name, at
			}
		}
	}
	for _, index := range slices.Sorted(maps.Keys(want.PCRs)) {
		best = append(best, compareExactly(index, got, want.PCRs[index]))
	}
	slices.SortFunc(best, func(a, b Check) int { return pcrOf(a) - pcrOf(b) })
	checked := map[int]bool{}
	for _, c := range best {
		checked[pcrOf(c)] = true
		r.check(c)
	}
	if failures(best) == 0 {
		r.Kernel, r.Phase = kernel, phase
	}
	var open []string
	for _, index := range slices.Sorted(maps.Keys(got)) {
		if !checked[index] {
			open = append(open, fmt.Sprint(index))
		}
	}
	if len(open) > 0 {
		r.Notes = append(r.Notes, "registers without an expected value: "+strings.Join(open, ", "))
	}
}

// checkKernel compares the registers that a kernel determines, except those with an expected value of their own.
func checkKernel(k measure.Kernel, got map[int]measure.Digest, log []byte, named map[int]measure.Digest) (checks []Check, phase string) {
	wants := map[int][]measure.Digest{}
	for _, value := range []measure.Digest{k.PCR4, k.PCR4Open} { // with and without Secure Boot, which PCR 7 covers
		if !value.IsZero() {
			wants[pcrLoader] = append(wants[pcrLoader], value)
		}
	}
	wants[pcrAdded] = []measure.Digest{k.PCR12}
	if !k.PCR12Open.IsZero() {
		wants[pcrAdded] = append(wants[pcrAdded], k.PCR12Open)
	}
	for _, f := range k.Firmware {
		if !f.PCR7.IsZero() {
			wants[pcrSecureBoot] = append(wants[pcrSecureBoot], f.PCR7)
		}
	}
	for _, at := range k.PCR11 {
		wants[pcrKernel] = append(wants[pcrKernel], at.SHA256)
		if at.SHA256 == got[pcrKernel] {
			phase = at.Phase
		}
	}
	for index, values := range wants {
		if _, ok := named[index]; !ok {
			checks = append(checks, compareWithImage(index, got, log, values))
		}
	}
	return checks, phase
}

// compareWithImage checks that a register shows a boot that the measurements expect, on whichever firmware.
func compareWithImage(index int, got map[int]measure.Digest, log []byte, wants []measure.Digest) Check {
	c := compareExactly(index, got, wants...)
	value, isQuoted := got[index]
	if !isQuoted {
		return c
	}
	isExpected := func(d eventlog.Digest) bool { return slices.Contains(wants, d) }
	c.cause = eventlog.Compare(log, index, value, isExpected)
	c.Pass = c.cause == nil
	if !c.Pass {
		c.Reason = "unexpected value: " + c.cause.Error()
	}
	return c
}

// compareExactly checks that a register has one of the expected values.
func compareExactly(index int, got map[int]measure.Digest, wants ...measure.Digest) Check {
	c := Check{Name: fmt.Sprintf("pcr %d", index), Reason: "unexpected value: the machine has booted other software, or in another way"}
	var texts []string
	for _, w := range wants {
		texts = append(texts, w.String())
	}
	c.Want = strings.Join(texts, " or ")
	value, ok := got[index]
	if !ok {
		c.Reason = "the register is not in the quote"
		return c
	}
	c.Got, c.Pass = value.String(), slices.Contains(wants, value)
	return c
}

// fitsBetter reports whether a has fewer failures than b, or as many and more checks.
func fitsBetter(a, b []Check) bool {
	if failures(a) != failures(b) {
		return failures(a) < failures(b)
	}
	return len(a) > len(b)
}

func failures(checks []Check) (n int) {
	for _, c := range checks {
		if !c.Pass {
			n++
		}
	}
	return n
}

// pcrOf returns the register of a check.
func pcrOf(c Check) (index int) {
	_, _ = fmt.Sscanf(c.Name, "pcr %d", &index)
	return index
}
