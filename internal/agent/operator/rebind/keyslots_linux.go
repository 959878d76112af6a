package rebind

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
)

// Each key slot requires one of these lists of PCRs, and the signed policy for PCR 11.
const (
	usualPCRs    = "7+12"
	sameCodePCRs = "2+4+12"
	anyCodePCRs  = "12"
)

const (
	tpmDevice = "/dev/tpmrm0"
	// recoverySlot is where systemd-repart puts the recovery key.
	recoverySlot = 0
	// byTPM takes the place of a recovery key.
	byTPM = ""
	// wipeOthers removes the TPM's other slots after the enrolment has succeeded. The recovery key's is none of them.
	wipeOthers = "--wipe-slot=tpm2"
)

// Enroll implements that field of [Node].
func Enroll(ctx context.Context, stdin string, arguments ...string) error {
	command := exec.CommandContext(ctx, "/usr/bin/systemd-cryptenroll", arguments...)
	command.Env = []string{"SYSTEMD_LOG_TARGET=console", "SYSTEMD_LOG_LEVEL=notice"}
	command.Stdin = strings.NewReader(stdin)
	if said, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("systemd-cryptenroll: %w: %s", err, bytes.Join(bytes.Fields(said), []byte(" ")))
	}
	return nil
}

// bind adds a key slot, unless the header lists one with the same policy, even a damaged one.
func (n Node) bind(ctx context.Context, p partition, key, pcrs string, options ...string) error {
	unlock := "--unlock-key-file=/proc/self/fd/0"
	if key == byTPM {
		unlock = "--unlock-tpm2-device=" + tpmDevice
	}
	arguments := []string{
		p.device, unlock, "--tpm2-device=" + tpmDevice, "--tpm2-pcrs=" + pcrs,
		"--tpm2-public-key=" + n.path("/run/systemd/tpm2-pcr-public-key.pem"), "--tpm2-public-key-pcrs=11",
		"--tpm2-signature=" + n.path("/run/systemd/tpm2-pcr-signature.json"), // With it, the program tests the new slot.
		"--tpm2-pcrlock=", // The default is a file in /var.
	}
	return n.Enroll(ctx, key, append(arguments, options...)...)
}

// wipe takes the numbers of slots, or "tpm2" for all slots of the TPM.
func (n Node) wipe(ctx context.Context, p partition, slots ...string) error {
	return n.Enroll(ctx, "", p.device, "--tpm2-pcrlock=", "--wipe-slot="+strings.Join(slots, ","))
}

// keyslots are the numbers of the TPM's slots with and without PCR 7.
type keyslots struct{ usual, interim []string }

// The metadata of LUKS2 follows a binary header.
const (
	metadataOffset = 4096
	maxMetadata    = 4 << 20
)

func (p partition) keyslots() (keyslots, error) {
	device, err := os.Open(p.device)
	if err != nil {
		return keyslots{}, err
	}
	defer device.Close()
	return parseKeyslots(io.NewSectionReader(device, metadataOffset, maxMetadata))
}

func parseKeyslots(metadata io.Reader) (keyslots, error) {
	var header struct {
		Tokens map[string]struct {
			Type     string   `json:"type"`
			Keyslots []string `json:"keyslots"`
			PCRs     []int    `json:"tpm2-pcrs"`
		} `json:"tokens"`
	}
	var found keyslots
	if err := json.NewDecoder(metadata).Decode(&header); err != nil {
		return found, fmt.Errorf("cannot read the LUKS header: %w", err)
	}
	for _, token := range header.Tokens {
		slot := strings.Join(token.Keyslots, ",")
		number, err := strconv.Atoi(slot)
		switch {
		case token.Type != "systemd-tpm2" || err != nil || number <= recoverySlot:
		case slices.Contains(token.PCRs, pcrKeys):
			found.usual = append(found.usual, slot)
		default:
			found.interim = append(found.interim, slot)
		}
	}
	return found, nil
}
