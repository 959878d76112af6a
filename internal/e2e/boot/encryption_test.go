//go:build boot && slow

package boot

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// TestEncryptedData follows the data partitions of one machine. They are not created without a recovery recipient; once created, they open at the next boot and
// with the next image, and with the recovery key. They do not open with an image of another key.
// The secrets of the seed, and credentials that an admin has changed, can be read exactly when the partitions open.
func TestEncryptedData(t *testing.T) {
	t.Parallel()
	key := secureboottest.Key(t, 2048)
	identity, err := secureboot.New(key, secureboottest.Certificate(t, key))
	if err != nil {
		t.Fatal(err)
	}
	ours, foreign := policyKey(t), policyKey(t)
	encrypted := func(name string, policies *measure.PolicyKey) (disk string) {
		if err := bake(t.Context(), recipe{name: name, parameters: map[string]string{"data_encryption": "tpm", "seed_keys": seedKeys}, secureBoot: &identity, policyKey: policies}); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(workDir, name, "disk.raw")
	}
	m := newSlotMachine(t, filepath.Dir(encrypted("encrypted", &ours)))
	config := &m.config
	list := identity.SignatureList()
	config.SecureBoot = &qemu.SecureBoot{PK: list, KEK: list, DB: list}
	blocks := config.Blocks

	// 1: no recovery recipient, and further kernel arguments.
	longer := []string{"io.systemd.stub.kernel-cmdline-extra=strongroom.test=longer"}
	config.OEMStrings = longer
	config.Blocks = nil
	node := m.boot()
	document := verdictOf(t, node)
	refused(t, node, document, "node.hcl has no recovery block", "PCR 12 is not zero: kernel arguments, addons or credentials were added to the signed image")
	turnOff(t, node)
	if table := string(output(t, "sfdisk", "--dump", raw(t, config.Disk))); strings.Contains(table, "strongroom-vault") || strings.Contains(table, "strongroom-audit") {
		t.Fatalf("a data partition was created:\n%s", table)
	}

	// 2 and 3: created, and opened again on a disk that was enlarged.
	config.OEMStrings = nil
	config.Blocks = blocks
	node = m.boot()
	opened(t, "the first boot", verdictOf(t, node))
	sizes := filesystemSizes(t, node)
	awaitShown(t, node, bootTimeout, seedMoved)
	m.changeCredentials()
	requireUndisturbed(t, node, "vault")
	turnOff(t, node)
	enlarge(t, config.Disk)
	node = m.boot()
	opened(t, "the second boot", verdictOf(t, node))
	requireDataGrown(t, node, sizes)
	sizes = filesystemSizes(t, node)
	m.requireChangedCredentials()
	requireUndisturbed(t, node, "vault")
	turnOff(t, node)
	kept := raw(t, config.Disk)
	recovered(t, kept, m.recipient)
	requireNoSecrets(t, kept)

	// 4: the next image, signed with the same keys, and the partitions in the order of earlier releases.
	next := transplant(t, kept, encrypted("encrypted-next", &ours))
	config.Disk = newDisk(t, next)
	node = m.boot()
	document = verdictOf(t, node)
	opened(t, "the next image", document)
	m.requireChangedCredentials()
	if now := filesystemSizes(t, node); !maps.Equal(now, sizes) {
		t.Errorf("the file systems had %v, and have %v", sizes, now)
	}
	turnOff(t, node)

	// 5: an image with another PCR policy key, which the firmware boots.
	other := transplant(t, raw(t, config.Disk), encrypted("encrypted-foreign", &foreign))
	before := fingerprint(t, other, "strongroom-vault")
	config.Disk = newDisk(t, other)
	node = m.boot()
	document = verdictOf(t, node)
	refused(t, node, document, "Failed to unseal secret using TPM2", "seed found", "cannot read or verify these credentials")
	if state := m.survey().Credentials; !slices.Equal(state.Ignored, sentNames) {
		t.Errorf("the operator's API of the locked node reports the credentials %+v", state)
	}
	turnOff(t, node)
	left := raw(t, config.Disk)
	if fingerprint(t, left, "strongroom-vault") != before {
		t.Error("the image with another key has changed the data partition")
	}
}

func policyKey(t *testing.T) measure.PolicyKey {
	t.Helper()
	key, err := measure.NewPolicyKey(secureboottest.Key(t, 2048))
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// opened requires that every must control passes, including that of the sealed data.
func opened(t *testing.T, when string, document *report.Document) {
	t.Helper()
	if document.Verdict != check.Pass {
		t.Fatalf("%s: %v", when, &imagelab.VerdictError{Report: document})
	}
	if c := controlOf(t, document, "data-sealed"); c.Outcome != control.Pass {
		t.Fatalf("%s: data-sealed: %s: %+v", when, c.Outcome, c.Observations)
	}
	if c := controlOf(t, document, "firmware-authority-own"); c.Outcome != control.Pass {
		t.Errorf("%s: firmware-authority-own: %s: %+v", when, c.Outcome, c.Observations)
	}
}

// refused requires that the data is not unlocked, that the console shows why, and that the server is down.
func refused(t *testing.T, node *imagelab.Node, document *report.Document, why ...string) {
	t.Helper()
	if document.Verdict == check.Pass {
		t.Fatal("the gate is open")
	}
	if c := controlOf(t, document, "data-sealed"); c.Outcome != control.Fail {
		t.Errorf("data-sealed: %s: %+v", c.Outcome, c.Observations)
	}
	console, err := os.ReadFile(node.ConsoleLog())
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range why {
		if !strings.Contains(string(console), text) {
			t.Errorf("the console does not show %q", text)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), patienceAfter)
	defer cancel()
	if conn, err := node.Dial(ctx, imagelab.PortAPI); err == nil {
		conn.Close()
		t.Error("the server accepts connections")
	}
}

func controlOf(t *testing.T, document *report.Document, id string) report.Control {
	t.Helper()
	for _, c := range document.Controls {
		if c.ID == id {
			return c
		}
	}
	t.Fatalf("no control %s", id)
	return report.Control{}
}

// turnOff shuts the machine down. Unlike powerOff it does not expect hostcheck leave to run, since the server may not have.
func turnOff(t *testing.T, node *imagelab.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), imagelab.PowerOffTimeout)
	defer cancel()
	if _, err := node.PowerOff(ctx); err != nil {
		t.Fatal(err)
	}
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
}

// raw is a raw copy of a disk.
func raw(t *testing.T, disk *qemu.Disk) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "disk.raw")
	output(t, "qemu-img", "convert", "-O", "raw", disk.Path, path)
	return path
}

// recovered opens both partitions with the recovery key that the node has delivered.
func recovered(t *testing.T, disk string, id age.Identity) {
	t.Helper()
	state := cut(t, disk, "strongroom-var")
	listing := string(output(t, "debugfs", "-R", "ls -p /lib/hostcheck/recovery", state))
	name := regexp.MustCompile(`/([^/]+\.age)/`).FindStringSubmatch(listing)
	if name == nil {
		t.Fatalf("no recovery key on the node:\n%s", listing)
	}
	sealed := output(t, "debugfs", "-R", "cat /lib/hostcheck/recovery/"+name[1], state)
	r, err := age.Decrypt(armor.NewReader(bytes.NewReader(sealed)), id)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	_, key, found := strings.Cut(string(text), "\nkey: ")
	if !found {
		t.Fatal("no key in the delivered file")
	}
	for _, label := range []string{"strongroom-vault", "strongroom-audit"} {
		device := cut(t, disk, label)
		for given, good := range map[string]bool{strings.TrimSpace(key): true, strings.Repeat("c", 71): false} {
			cmd := exec.Command("cryptsetup", "open", "--test-passphrase", "--key-file=-", device)
			cmd.Stdin = strings.NewReader(given)
			if said, err := cmd.CombinedOutput(); (err == nil) != good {
				t.Errorf("%s: with the right key %v: %v: %s", label, good, err, said)
			}
		}
		dump := string(output(t, "cryptsetup", "luksDump", device))
		for _, want := range []string{"systemd-tpm2", "tpm2-hash-pcrs:   7+12", "tpm2-pubkey-pcrs: 11"} {
			if !strings.Contains(dump, want) {
				t.Errorf("%s: the LUKS header does not show %q:\n%s", label, want, dump)
			}
		}
	}
}

// cut copies one partition to a sparse file.
func cut(t *testing.T, disk, label string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), label)
	start, size := extent(t, disk, label)
	output(t, "dd", "if="+disk, "of="+path, "bs=4k", fmt.Sprintf("skip=%d", start>>12), fmt.Sprintf("count=%d", size>>12), "conv=sparse", "status=none")
	if err := os.Truncate(path, size); err != nil {
		t.Fatal(err)
	}
	return path
}

func fingerprint(t *testing.T, disk, label string) [sha256.Size]byte {
	t.Helper()
	f, err := os.Open(cut(t, disk, label))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		t.Fatal(err)
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// extent is the offset and size of a partition in bytes.
func extent(t *testing.T, disk, label string) (start, size int64) {
	t.Helper()
	line := regexp.MustCompile(`start=\s*(\d+), size=\s*(\d+),.*name="` + label + `"`).FindStringSubmatch(string(output(t, "sfdisk", "--dump", disk)))
	if line == nil {
		t.Fatalf("%s has no partition %s", disk, label)
	}
	fmt.Sscan(line[1], &start)
	fmt.Sscan(line[2], &size)
	return start * 512, size * 512
}

// transplant copies the data partitions of a disk to a disk with another image, with the data before the audit log.
func transplant(t *testing.T, disk, image string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "transplanted.raw")
	output(t, "cp", "--sparse=always", image, path)
	const room = 6<<30 + addedSpace
	if err := os.Truncate(path, room); err != nil {
		t.Fatal(err)
	}
	output(t, "sfdisk", "--quiet", "--relocate", "gpt-bak-std", path)
	at := int64(3 << 30)
	for _, label := range []string{"strongroom-seed", "strongroom-var", "strongroom-vault", "strongroom-audit"} {
		start, size := extent(t, disk, label)
		kind := "0FC63DAF-8483-4772-8E79-3D69D8477DE4"
		if label == "strongroom-var" {
			kind = "4D21B016-B534-45C2-A9FB-5C16E091FD2D"
		}
		if label == "strongroom-seed" {
			kind = seedType
		}
		add := exec.Command("sfdisk", "--quiet", "--append", "--no-reread", "--no-tell-kernel", path)
		add.Stdin = strings.NewReader(fmt.Sprintf("start=%d, size=%d, type=%s, name=%q\n", at/512, size/512, kind, label))
		if said, err := add.CombinedOutput(); err != nil {
			t.Fatalf("sfdisk: %v: %s", err, said)
		}
		output(t, "dd", "if="+disk, "of="+path, "bs=4k", fmt.Sprintf("skip=%d", start>>12), fmt.Sprintf("count=%d", size>>12), fmt.Sprintf("seek=%d", at>>12), "conv=sparse,notrunc", "status=none")
		at += (size + 1<<20 - 1) >> 20 << 20
	}
	return path
}
