package remembered

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// UsualPCRs are the state and the keys of Secure Boot, and the additions to the signed image. The signed policy for
// PCR 11 always applies too.
const UsualPCRs = "7+12"

// sameCodePCRs pin the programs that boot instead of the keys, while a change of the firmware is announced.
const sameCodePCRs = "2+4+12"

// checkPCRs keeps whoever can edit the data partition from choosing what the shares are sealed to next. Under weaker
// conditions any system could imitate the image.
func checkPCRs(pcrs string) error {
	if pcrs != UsualPCRs && pcrs != sameCodePCRs {
		return fmt.Errorf("the PCRs %.40q do not protect key shares", pcrs)
	}
	return nil
}

const (
	// PoliciesPath is where systemd puts the section .pcrsig of the kernel image, which Secure Boot has verified.
	PoliciesPath = "/run/systemd/tpm2-pcr-signature.json"
	program      = "/usr/bin/systemd-creds"
	// tpmTime allows for a discrete TPM that first derives its storage key.
	tpmTime = time.Minute
)

// seal binds bytes to the present values of PCRs, and reads them back.
func (k *Keeper) seal(ctx context.Context, plain []byte, pcrs string) (string, error) {
	if err := checkPCRs(pcrs); err != nil {
		return "", err
	}
	key, err := k.policyKey()
	if err != nil {
		return "", err
	}
	defer key.Close()
	// Without the host's key, which would lie on the unencrypted /var. The timestamp is fixed, because the clock may be
	// wrong after a power cut.
	sealed, err := k.creds(ctx, plain, key, "encrypt", "--with-key=tpm2-with-public-key", "--tpm2-pcrs="+pcrs,
		"--tpm2-public-key=/proc/self/fd/3", "--tpm2-public-key-pcrs=11", "--timestamp=@1")
	if err != nil {
		return "", fmt.Errorf("the TPM does not seal the shares: %w", err)
	}
	again, err := k.unseal(ctx, string(sealed))
	defer clear(again)
	if err == nil && !bytes.Equal(again, plain) {
		err = errors.New("they have changed")
	}
	if err != nil {
		return "", fmt.Errorf("the TPM does not return the shares that it has just sealed: %w", err)
	}
	return string(sealed), nil
}

// unseal tries twice, because a TPM also refuses if any PCR changes in the meantime.
func (k *Keeper) unseal(ctx context.Context, sealed string) (plain []byte, err error) {
	for range 2 {
		plain, err = k.creds(ctx, []byte(sealed), nil, "decrypt", "--newline=no", "--tpm2-signature="+k.path(PoliciesPath))
		if err == nil {
			break
		}
	}
	return plain, err
}

// creds runs systemd-creds as a filter. extra becomes its descriptor 3, and may be nil.
func (k *Keeper) creds(ctx context.Context, input []byte, extra *os.File, arguments ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, tpmTime)
	defer cancel()
	command := exec.CommandContext(ctx, program, append(arguments, "--name=strongroom.shares", "--tpm2-device="+k.Device, "-", "-")...)
	var complaints strings.Builder
	command.Stdin = bytes.NewReader(input)
	command.Stderr = &complaints
	command.ExtraFiles = []*os.File{extra}
	output, err := command.Output()
	if err != nil {
		clear(output)
		lines := strings.Split(strings.TrimSpace(complaints.String()), "\n")
		return nil, fmt.Errorf("systemd-creds: %w: %.300s", err, lines[len(lines)-1])
	}
	return output, nil
}

// policyKey returns a pipe with the public key that signs only the images with self_unseal.
func (k *Keeper) policyKey() (*os.File, error) {
	var banks map[string][]struct {
		Key string `json:"strongroom_unseal_key"`
	}
	content, err := text.ReadFile(k.path(PoliciesPath))
	if err == nil {
		err = json.Unmarshal(bytes.TrimRight(content, "\x00"), &banks)
	}
	if err != nil {
		return nil, fmt.Errorf("read the image's signed policies: %w", err)
	}
	for _, policy := range banks["sha256"] {
		if policy.Key != "" {
			return pipeWith(policy.Key)
		}
	}
	return nil, hints.With(errors.New("the image has no signed policy for key shares"), `bake it with the parameter self_unseal = "tpm"`)
}

func pipeWith(content string) (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer w.Close()
	if _, err := w.WriteString(content); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}
