package rebind_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/agent/operator/rebind"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/rebindtest"
	"github.com/strongroom/strongroom/internal/testkit/tpmtest"
)

// realDisk consists of LUKS2 files, swtpm, and the programs of this machine.
type realDisk struct {
	t    *testing.T
	root string
	tpm  *tpmtest.TPM
}

func (d *realDisk) Start(f firmware) {
	d.tpm.Reboot()
	d.tpm.Use(func(tpm io.ReadWriter) {
		for _, e := range f.Log() {
			attesttest.Extend(d.t, tpm, e.PCR, e.Digest)
		}
	})
}

func (d *realDisk) withRecoveryKey(arguments ...string) {
	command := exec.Command("cryptsetup", append(arguments, "--key-file=-")...)
	command.Stdin = strings.NewReader(rebindtest.RecoveryKey)
	if said, err := command.CombinedOutput(); err != nil {
		d.t.Fatalf("%v: %s", err, said)
	}
}

func (d *realDisk) Format(device string) {
	must.Do(os.WriteFile(device, make([]byte, 4<<20), 0o600))
	d.withRecoveryKey("luksFormat", "--batch-mode", "--pbkdf=pbkdf2", "--pbkdf-force-iterations=1000", "--luks2-keyslots-size=2m", device)
	d.addSlot(device, "7+12")
}

func (d *realDisk) addSlot(device, pcrs string) {
	must.NoError(d.t, d.Enroll(d.t.Context(), rebindtest.RecoveryKey, device, "--unlock-key-file=/proc/self/fd/0",
		"--tpm2-device=/dev/tpmrm0", "--tpm2-pcrs="+pcrs, "--tpm2-public-key="+d.root+"/run/systemd/tpm2-pcr-public-key.pem"))
}

// Opens reports whether the header has a slot for the present PCRs, in which case another enrolment changes nothing.
// systemd 252 cannot try a slot without the device mapper. It has unsealed each one when it made it.
func (d *realDisk) Opens(device string) bool {
	before := must.Get(os.ReadFile(device))
	return slices.ContainsFunc([]string{"7+12", "2+4+12"}, func(pcrs string) bool {
		if !bytes.Contains(before, []byte("["+strings.ReplaceAll(pcrs, "+", ",")+"]")) {
			return false
		}
		must.Do(os.WriteFile(d.root+"/copy", before, 0o600))
		d.addSlot(d.root+"/copy", pcrs)
		return bytes.Equal(before, must.Get(os.ReadFile(d.root+"/copy")))
	})
}

// Enroll replaces what the systemd of Debian 12 lacks: two options, and reading a key from a pipe.
func (d *realDisk) Enroll(ctx context.Context, stdin string, arguments ...string) error {
	var known []string
	for _, argument := range arguments {
		switch name, _, _ := strings.Cut(argument, "="); name {
		case "--tpm2-pcrlock":
		case "--unlock-tpm2-device":
			if !d.Opens(arguments[0]) {
				return errors.New("the TPM refuses")
			}
			stdin = rebindtest.RecoveryKey
			fallthrough
		case "--unlock-key-file":
			must.Do(os.WriteFile(d.root+"/key", []byte(stdin), 0o600))
			known = append(known, "--unlock-key-file="+d.root+"/key")
		default:
			known = append(known, strings.Replace(argument, "/dev/tpmrm0", d.tpm.Device(), 1))
		}
	}
	return rebind.Enroll(ctx, stdin, known...)
}

func TestRealPartitionsSurviveAnAnnouncedAndAnUnannouncedChange(t *testing.T) {
	t.Parallel()
	d := &realDisk{t, inMemory(t), tpmtest.Start(t)}
	key := must.Get(measure.NewPolicyKey(secureboottest.Key(t, 2048)))
	policy := must.Get(key.Sign([]measure.PhaseValue{{Phase: "ready", SHA256: first.Log().PCR(11)}}))
	must.Do(os.MkdirAll(d.root+"/run/systemd", 0o755))
	must.Do(os.WriteFile(d.root+"/run/systemd/tpm2-pcr-public-key.pem", must.Get(key.PEM()), 0o600))
	must.Do(os.WriteFile(d.root+"/run/systemd/tpm2-pcr-signature.json", policy, 0o600))
	m := rebindtest.New(t, d.root, d)

	must.NoError(t, m.Announce(sameCode))
	if s := m.Boot(changed); s != (binding.Status{}) {
		t.Fatalf("after the announced change: %+v", s)
	}
	if !m.Boot(first).Locked {
		t.Fatal("the old or the interim slot is left")
	}
	must.NoError(t, m.Unlock("of an interrupted first boot", rebindtest.RecoveryKey))
	if s := m.Boot(first); s != (binding.Status{}) {
		t.Fatalf("after the unlock: %+v", s)
	}
	for _, device := range m.Devices() {
		d.withRecoveryKey("open", "--test-passphrase", "--key-slot=0", device)
	}
}
