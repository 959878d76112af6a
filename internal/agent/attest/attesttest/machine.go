package attesttest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
)

// Firmware says how a machine boots. The zero value passes vetting, and equal values give equal PCRs.
type Firmware struct {
	SecureBootOff bool
	DB            string // Another text gives another PCR 7.
	Image         string // Another text gives another PCR 4 and PCR 11.
	Signer        []byte // the certificate of the image in DER; nil: one for tests
	OptionROM     string // the name of a foreign authority that has signed one
	// EarlierProgram is the content of a program that runs before the image.
	EarlierProgram string
}

// Machine is a TPM after a boot. Its methods fit the fields of custody.Node.
type Machine struct {
	TPM          io.ReadWriter
	EventLog     []byte
	Measurements []byte // the image's measurements.json

	busy sync.Mutex
}

// Boot extends the PCRs 4, 7 and 11 of a TPM that has just started.
func Boot(t testing.TB, tpm io.ReadWriter, f Firmware) *Machine {
	t.Helper()
	signer := f.Signer
	if signer == nil {
		signer = eventlogtest.Certificate("Test image", 1)
	}
	var used [][]byte
	if f.OptionROM != "" {
		used = append(used, eventlogtest.Certificate(f.OptionROM, 1))
	}
	if !f.SecureBootOff {
		used = append(used, signer)
	}
	log := eventlogtest.Boot(!f.SecureBootOff, f.DB, used...)
	if f.EarlierProgram != "" {
		log = append(log, eventlogtest.Program(sha256.Sum256([]byte(f.EarlierProgram))))
	}
	// Like many physical machines, and unlike the measurements, this one does not announce its boot option.
	image := sha256.Sum256([]byte("image " + f.Image))
	log = append(log, eventlogtest.Separator(4), eventlogtest.Program(image), eventlogtest.Action(11, "image "+f.Image))
	for _, e := range log {
		Extend(t, tpm, e.PCR, e.Digest)
	}
	measurements := fmt.Appendf(nil, `{"schema": "strongroom.measurements/v1", "kernels": [
	{"name": "disk", "certificate": "%x", "pcr4": "%x", "pcr11": [{"phase": "", "sha256": "%x"}]}]}`,
		sha256.Sum256(signer), eventlog.PCR4(image), log.PCR(11))
	return &Machine{TPM: tpm, EventLog: log.Bytes(), Measurements: measurements}
}

// Quote returns an attestation with the event log.
func (m *Machine) Quote(_ context.Context, nonce attest.Hex, statement []byte) ([]byte, error) {
	m.busy.Lock()
	defer m.busy.Unlock()
	d, err := attest.Quote(m.TPM, nonce, statement)
	if err != nil {
		return nil, err
	}
	d.EventLog = m.EventLog
	return d.Marshal()
}

// Identify calls [attest.Identify].
func (m *Machine) Identify(_ context.Context, c *attest.Challenge) (attest.Identity, error) {
	m.busy.Lock()
	defer m.busy.Unlock()
	return attest.Identify(m.TPM, c)
}
