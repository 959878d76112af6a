package selfunseal

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"
)

const (
	program = "/usr/bin/systemd-creds"
	// tpmTime allows for a discrete TPM that first derives its storage key.
	tpmTime = time.Minute
)

// migrate adds an envelope to each binding that has opened for a memory which was just loaded. It removes nothing and
// replaces the file in one step, so a power cut loses no share.
func (k *ShareStore) migrate(ctx context.Context, m *memory) error {
	r, err := k.readRecord()
	if r == nil {
		return err
	}
	before := slices.Clone(r.Bindings)
	for i, b := range before {
		if b.Envelope != nil || !slices.Contains(m.pcrs, b.PCRs) {
			continue
		}
		sealed, err := k.bind(ctx, m.loaded, b.PCRs)
		if err != nil {
			return err
		}
		r.Bindings[i].Envelope = sealed.Envelope
	}
	if slices.Equal(r.Bindings, before) {
		return nil
	}
	return k.writeRecord(r)
}

// openCredential opens the shares that release 0.4.0 has sealed with systemd-creds.
func (k *ShareStore) openCredential(ctx context.Context, credential, pcrs string) ([]byte, error) {
	if !isSealedTo(credential, pcrs) { // An edited file must not move the shares to other PCRs.
		return nil, fmt.Errorf("the credential is not sealed to the PCRs %s", pcrs)
	}
	if err := k.useTPM(ctx, k.endLockout); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, tpmTime)
	defer cancel()
	command := exec.CommandContext(ctx, program, "decrypt", "--newline=no", "--tpm2-signature="+k.path(PoliciesPath),
		"--name=strongroom.shares", "--tpm2-device="+k.Device, "-", "-")
	var complaints strings.Builder
	command.Stdin = strings.NewReader(credential)
	command.Stderr = &complaints
	output, err := command.Output()
	if err != nil {
		clear(output)
		lines := strings.Split(strings.TrimSpace(complaints.String()), "\n")
		return nil, fmt.Errorf("systemd-creds: %w: %.300s", err, lines[len(lines)-1])
	}
	return output, nil
}

// isSealedTo reads a credential's header, which systemd-creds authenticates when it decrypts the credential.
func isSealedTo(credential, pcrs string) bool {
	var header struct {
		_    [48]byte // the type, four sizes, and the padded nonce of AES-GCM
		Mask uint64
	}
	decoded := base64.NewDecoder(base64.StdEncoding, strings.NewReader(credential))
	if binary.Read(decoded, binary.LittleEndian, &header) != nil {
		return false
	}
	numbers, err := parsePCRs(pcrs)
	if err != nil {
		return false
	}
	var mask uint64
	for _, number := range numbers {
		mask |= 1 << number
	}
	return header.Mask == mask
}
