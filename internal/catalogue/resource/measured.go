package resource

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Measured compares the TPM's PCRs with the expected values of the image (strongroom.measurements/v1). These are provided as a
// credential, because an image cannot contain its own measurements. Without the credential nothing is checked.
//
// hostcheck-configure.service copies the credential to /run/hostcheck, because a service can read only its own credentials.
//
// A compromised node can forge this result. It is an early indication that the measurements belong to another image, or that the image
// was booted differently. Rely on an attestation that another machine verifies.
type Measured struct {
	Credential string `yaml:"credential" json:"credential"` // its name, such as "strongroom.measurements"
}

func (m *Measured) Key() control.Key { return control.Key{Kind: "measured", Name: m.Credential} }

func (m *Measured) Validate() error {
	var r require
	r.that(m.Credential != "" && !strings.ContainsAny(m.Credential, "/ "), "credential %q is not a credential name", m.Credential)
	return r.err()
}

func (m *Measured) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// pcrs contains the PCRs of the SHA-256 bank of the first TPM.
const pcrs = "/sys/class/tpm/tpm0/pcr-sha256/"

func (m *Measured) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(m.Key())
	source := "/run/hostcheck/" + m.Credential
	content, err := h.ReadFile(source)
	if errors.Is(err, fs.ErrNotExist) {
		o.add(source, "the image's measurements", "no credential with measurements", control.NotApplicable, nil)
		return o.out
	}
	if err != nil {
		o.unknown(source, "the image's measurements", err)
		return o.out
	}
	kernels, err := ParseMeasurements(content)
	if err != nil {
		o.unknown(source, "the image's measurements", err)
		return o.out
	}
	var best *observe
	for _, k := range kernels {
		tried := effective(m.Key())
		tried.registers(h, k)
		if best == nil || len(tried.notPassed()) < len(best.notPassed()) {
			best = tried
		}
	}
	return best.out
}

// MeasuredKernel is a kernel with its expected PCR values.
type MeasuredKernel struct {
	Name string
	PCRs map[int][]string // accepted values, lower-case hex
}

// ParseMeasurements parses a measurements file (strongroom.measurements/v1).
func ParseMeasurements(content []byte) ([]MeasuredKernel, error) {
	content, err := text.UTF8(content)
	if err != nil {
		return nil, fmt.Errorf("parse measurements: %w", err)
	}
	var s struct {
		Schema  string `json:"schema"`
		Kernels []struct {
			Name  string `json:"name"`
			PCR4  string `json:"pcr4"`
			Off   string `json:"pcr4_secure_boot_off"`
			PCR11 []struct {
				SHA256 string `json:"sha256"`
			} `json:"pcr11"`
			Firmware []struct {
				PCR7 string `json:"pcr7"`
			} `json:"firmware"`
		} `json:"kernels"`
	}
	if err := json.Unmarshal(content, &s); err != nil {
		return nil, fmt.Errorf("parse measurements: %w", err)
	}
	if s.Schema != "strongroom.measurements/v1" || len(s.Kernels) == 0 {
		return nil, fmt.Errorf("parse measurements: schema %q with %d kernels, want strongroom.measurements/v1 with at least one", s.Schema, len(s.Kernels))
	}
	var kernels []MeasuredKernel
	for _, k := range s.Kernels {
		values := map[int][]string{}
		may := func(pcr int, value string) {
			if strings.Trim(value, "0") != "" { // all zeros: no expected value
				values[pcr] = append(values[pcr], strings.ToLower(value))
			}
		}
		may(4, k.PCR4)
		may(4, k.Off)
		for _, f := range k.Firmware {
			may(7, f.PCR7)
		}
		for _, p := range k.PCR11 {
			may(11, p.SHA256)
		}
		if len(values[11]) == 0 {
			return nil, fmt.Errorf("parse measurements: kernel %q: no value for PCR 11", k.Name)
		}
		kernels = append(kernels, MeasuredKernel{Name: k.Name, PCRs: values})
	}
	return kernels, nil
}

// registers compares all PCRs for which a kernel has expected values.
func (o *observe) registers(h host.Host, k MeasuredKernel) {
	for _, index := range []int{4, 7, 11} {
		if values := k.PCRs[index]; len(values) > 0 {
			o.register(h, index, values)
		}
	}
}

func (o *observe) register(h host.Host, index int, values []string) {
	source := fmt.Sprint(pcrs, index)
	want := strings.Join(values, " or ")
	value, err := readPCR(h, index)
	if err != nil {
		o.missing(source, want, err)
		return
	}
	got := hex.EncodeToString(value[:])
	isExpected := func(d eventlog.Digest) bool { return slices.Contains(values, hex.EncodeToString(d[:])) }
	if isExpected(value) || !eventlog.NeedsLog(index) {
		o.check(source, want, got, isExpected(value))
		return
	}
	log, err := h.ReadFile(eventlog.Path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		o.unknown(source, want, err)
		return
	}
	if err := eventlog.Compare(log, index, value, isExpected); err != nil {
		o.check(source, want, got+": "+err.Error(), false)
		return
	}
	o.check(source, want, got+": the event log shows the expected boot", true)
}

func (o *observe) notPassed() []control.Observation {
	return slices.DeleteFunc(slices.Clone(o.out), func(x control.Observation) bool { return x.Outcome == control.Pass })
}
