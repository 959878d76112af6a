package selfunseal

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

const (
	program = "/usr/bin/systemd-creds"
	// tpmTime allows for a discrete TPM that first derives its storage key.
	tpmTime = time.Minute
)

// sealCredential binds bytes to the present values of PCRs, in the form that the release cbeeee6f reads.
func (k *ShareStore) sealCredential(ctx context.Context, plain []byte, pcrs string) (string, error) {
	signed, err := k.readSignedPolicy()
	if err != nil {
		return "", err
	}
	key, err := pipeWith(signed.Key)
	if err != nil {
		return "", err
	}
	defer key.Close()
	// Without the host's key, which would lie on the unencrypted /var. The timestamp is fixed, because the clock may be
	// wrong after a power cut.
	sealed, err := k.creds(ctx, plain, key, "encrypt", "--with-key=tpm2-with-public-key", "--tpm2-pcrs="+pcrs,
		"--tpm2-public-key=/proc/self/fd/3", "--tpm2-public-key-pcrs=11", "--timestamp=@1")
	return string(sealed), err
}

func (k *ShareStore) openCredential(ctx context.Context, credential, pcrs string) ([]byte, error) {
	if !isSealedTo(credential, pcrs) { // An edited file must not move the shares to other PCRs.
		return nil, fmt.Errorf("the credential is not sealed to the PCRs %s", pcrs)
	}
	return k.creds(ctx, []byte(credential), nil, "decrypt", "--newline=no", "--tpm2-signature="+k.path(PoliciesPath))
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

// creds runs systemd-creds as a filter. extra becomes its descriptor 3, and may be nil.
func (k *ShareStore) creds(ctx context.Context, input []byte, extra *os.File, arguments ...string) ([]byte, error) {
	if err := k.useTPM(ctx, k.endLockout); err != nil {
		return nil, err
	}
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
