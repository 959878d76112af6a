package rebind

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/source"
)

const (
	pcrDrivers   = 2
	pcrPrograms  = 4
	pcrKeys      = 7
	pcrAdditions = 12
)

// boot contains values of PCRs.
type boot struct {
	Drivers  eventlog.Digest `json:"pcr2"`
	Programs eventlog.Digest `json:"pcr4"`
	Keys     eventlog.Digest `json:"pcr7"`
}

// readBoot returns an error for a state that no partition may be bound to.
func (n Node) readBoot() (boot, error) {
	if on, state := source.SecureBoot(n.Root); !on {
		return boot{}, fmt.Errorf("the firmware does not enforce Secure Boot (%s)", state)
	}
	values := map[int]eventlog.Digest{}
	for _, pcr := range []int{pcrDrivers, pcrPrograms, pcrKeys, pcrAdditions} {
		content, err := text.ReadFile(n.path(fmt.Sprint("/sys/class/tpm/tpm0/pcr-sha256/", pcr)))
		if err == nil {
			values[pcr], err = parseDigest(strings.TrimSpace(string(content)))
		}
		if err != nil {
			return boot{}, fmt.Errorf("the machine shows no TPM 2.0 with SHA-256 (%w)", err)
		}
	}
	var unused eventlog.Digest
	if values[pcrAdditions] != unused {
		return boot{}, errors.New("kernel arguments, addons or credentials were added to the signed image (PCR 12)")
	}
	if values[pcrKeys] == unused || values[pcrPrograms] == unused {
		return boot{}, errors.New("the firmware does not measure the boot with SHA-256")
	}
	return boot{values[pcrDrivers], values[pcrPrograms], values[pcrKeys]}, nil
}

func parseDigest(digits string) (eventlog.Digest, error) {
	sum, err := hex.DecodeString(digits)
	if err != nil || len(sum) != sha256.Size {
		return eventlog.Digest{}, fmt.Errorf("%.80q is not a SHA-256", digits)
	}
	return eventlog.Digest(sum), nil
}

// authorities returns what has allowed the programs of this boot to run.
func (n Node) authorities(now boot) ([]string, error) {
	log, err := text.ReadFile(n.path(eventlog.Path))
	if err != nil {
		return nil, err
	}
	measured, err := eventlog.ReadSecureBoot(log, now.Keys)
	return measured.Authorities(), err
}

// predictPrograms returns PCR 4 of a boot like this one with another kernel image.
func (n Node) predictPrograms(now boot, authenticode string) (eventlog.Digest, error) {
	kernel, err := parseDigest(authenticode)
	if err != nil {
		return eventlog.Digest{}, err
	}
	log, err := text.ReadFile(n.path(eventlog.Path))
	if err != nil {
		return eventlog.Digest{}, err
	}
	return eventlog.WithLastProgram(log, now.Programs, kernel)
}
