package configure

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// RecoveryKeyPath is the unencrypted recovery key, while systemd-repart creates the partitions with it: in memory, in a directory that systemd
// removes with the unit.
const RecoveryKeyPath = "/run/strongroom-recovery/key"

// RecoveryDirectory is for the encrypted recovery key on the node itself. It is on the state partition, which is not encrypted.
const RecoveryDirectory = "/var/lib/hostcheck/recovery"

// recoveryTimeout is for each destination of the key.
const recoveryTimeout = 30 * time.Second

// Recovery is the result of Recover.
type Recovery struct {
	KeyID       string   // identifies the recovery key without revealing it
	DeliveredTo []string // URLs and paths of the encrypted key
}

// Recover creates a recovery key for new data partitions, encrypts it to the recipients in node.hcl, delivers it and verifies the delivery. Only
// then does it write the key for systemd-repart, so that every partition has a recovery key that somebody holds. An interrupted run leaves a
// key that opens nothing.
//
// First it checks that the machine can protect the keys: without Secure Boot or a signed PCR policy, any system that boots on it could open the
// partitions.
func Recover(ctx context.Context, o Options) (Recovery, error) {
	var none Recovery
	id, err := readIdentity(o.Root)
	if err != nil {
		return none, err
	}
	document, err := readDocument(o.Root)
	if err != nil {
		return none, err
	}
	config, err := parse(o.image(), document)
	if err != nil {
		return none, err
	}
	subject := validate.Node{Config: config, Baked: o.Baked, Encrypts: true}
	errs := append(checkProtection(o.Root), subject.Refuses(validate.FirstBoot))
	if err := errors.Join(errs...); err != nil {
		return none, fmt.Errorf("cannot create the data partitions: %w", err)
	}
	key, err := newRecoveryKey(o.Random)
	if err != nil {
		return none, err
	}
	sealed, err := key.encrypt(config.Recovery.Recipients, id.NodeID, o.Now())
	if err != nil {
		return none, fmt.Errorf("cannot encrypt the recovery key: %w", err)
	}
	result := Recovery{KeyID: key.id}
	name := id.NodeID + "." + key.id + ".age"
	delivery := keyDelivery{o.Root, o.reader(), o.Network}
	for _, place := range config.Recovery.DeliverTo {
		where, err := delivery.deliver(ctx, place, name, sealed)
		if err != nil {
			// The key opens nothing, and each attempt makes another one.
			_ = os.Remove(filepath.Join(o.Root, path.Join(RecoveryDirectory, name)))
			return result, fmt.Errorf("cannot create the data partitions: cannot deliver their recovery key: %w", err)
		}
		result.DeliveredTo = append(result.DeliveredTo, where)
	}
	if err := atomicfile.WriteFile(filepath.Join(o.Root, RecoveryKeyPath), key.text.Reveal(), 0o600); err != nil {
		return result, fmt.Errorf("cannot write the recovery key: %w", err)
	}
	return result, nil
}

// checkProtection returns the reasons why another system that boots on this machine could get the keys.
func checkProtection(root string) []error {
	var errs []error
	if on, state := source.SecureBoot(root); !on {
		errs = append(errs, hints.With(fmt.Errorf("the firmware does not enforce Secure Boot (%s)", state),
			"sign the image, enroll its keys in the firmware and enable Secure Boot, or bake with data_encryption = none"))
	}
	if version, err := text.ReadFile(filepath.Join(root, "/sys/class/tpm/tpm0/tpm_version_major")); err != nil || strings.TrimSpace(string(version)) != "2" {
		errs = append(errs, hints.With(errors.New("no TPM 2.0 found"), "enable it in the firmware, or bake with data_encryption = none"))
	}
	for _, name := range []string{"tpm2-pcr-public-key.pem", "tpm2-pcr-signature.json"} {
		if _, err := os.Stat(filepath.Join(root, path.Join("/run/systemd", name))); err != nil {
			errs = append(errs, hints.With(fmt.Errorf("the image has no signed PCR policy (%s)", name),
				"bake it with a key for PCR policies"))
			break
		}
	}
	return append(errs, checkAdditions(root)...)
}

// unusedPCR is PCR 12 without additions: systemd-stub extends it with everything that is not part of the signed image (kernel arguments, addons,
// credentials on the ESP).
var unusedPCR = strings.Repeat("0", 2*sha256.Size)

// checkAdditions checks that nothing was added to the signed image. Keys would be sealed to the additions as well, and be lost once those change, as a
// node.hcl on the ESP does. A node.hcl from any other source is not measured.
func checkAdditions(root string) []error {
	value, err := text.ReadFile(filepath.Join(root, "/sys/class/tpm/tpm0/pcr-sha256/12"))
	if err != nil {
		return []error{fmt.Errorf("cannot read PCR 12: %w", err)}
	}
	if strings.TrimSpace(string(value)) != unusedPCR {
		return []error{hints.With(errors.New("PCR 12 is not zero: kernel arguments, addons or credentials were added to the signed image"),
			"remove credentials and addons from the EFI system partition and io.systemd.stub.kernel-cmdline-extra from SMBIOS, and use another source for node.hcl: see imagebuild help encryption")}
	}
	return nil
}

// keyDelivery takes the encrypted recovery key to its destinations.
type keyDelivery struct {
	root    string
	reader  reference.Reader
	fetcher fetch.Fetcher
}

// deliver stores the encrypted key at a destination, verifies it, and returns its path or URL.
func (d keyDelivery) deliver(ctx context.Context, place, name string, sealed []byte) (string, error) {
	if place == node.OnNode {
		where := path.Join(RecoveryDirectory, name)
		return where, d.store(where, sealed)
	}
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	reader, err := d.uploader()
	if err != nil {
		return "", err
	}
	return place + name, reader.Upload(ctx, place+name, sealed)
}

// store writes the encrypted key to the node itself.
func (d keyDelivery) store(where string, sealed []byte) error {
	if err := writeWithParents(d.root, where, sealed, 0o644, atomicfile.Durable); err != nil {
		return fmt.Errorf("cannot store the recovery key: %w", err)
	}
	stored, err := text.ReadFile(filepath.Join(d.root, where))
	if err == nil && !bytes.Equal(stored, sealed) {
		err = errors.New("the content has changed")
	}
	if err != nil {
		return fmt.Errorf("cannot verify the recovery key: %w", err)
	}
	return nil
}

// uploader authenticates with the TLS material of this boot.
func (d keyDelivery) uploader() (reference.Reader, error) {
	material := map[string][]byte{}
	for _, name := range []string{"tls.crt", "tls.key", "ca.crt"} {
		content, err := text.ReadFile(filepath.Join(d.root, path.Join(node.AgentTLS, name)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return reference.Reader{}, fmt.Errorf("cannot read the node's TLS material: %w", err)
		}
		material[name] = content
	}
	reader := d.reader.WithCAs(material["ca.crt"])
	reader.Fetcher = d.fetcher
	if pair, err := tls.X509KeyPair(material["tls.crt"], material["tls.key"]); err == nil {
		reader.Certificate = []tls.Certificate{pair}
	}
	return reader, nil
}

// recoveryKey is a key of 256 bits in a form that can be typed.
type recoveryKey struct {
	text reference.Secret
	id   string
}

// modhex are the digits of systemd's recovery keys: letters with the same position on most keyboards.
const modhex = "cbdefghijklnrtuv"

// newRecoveryKey returns a key in the format of systemd-cryptenroll --recovery-key: eight groups of eight letters.
func newRecoveryKey(random io.Reader) (recoveryKey, error) {
	var raw [32]byte
	if _, err := io.ReadFull(random, raw[:]); err != nil {
		return recoveryKey{}, fmt.Errorf("cannot create a recovery key: %w", err)
	}
	var text strings.Builder
	for i, b := range raw {
		if i > 0 && i%4 == 0 {
			text.WriteByte('-')
		}
		text.WriteByte(modhex[b>>4])
		text.WriteByte(modhex[b&0xf])
	}
	sum := sha256.Sum256([]byte("strongroom recovery key id\n" + text.String()))
	return recoveryKey{reference.NewSecret([]byte(text.String())), hex.EncodeToString(sum[:6])}, nil
}

// encrypt returns the key with a description, in age's armored form.
func (k recoveryKey) encrypt(to []string, nodeID string, now time.Time) ([]byte, error) {
	var recipients []age.Recipient
	for _, text := range to {
		r, err := node.ParseRecipient(text)
		if err != nil {
			return nil, errors.New("invalid age public key")
		}
		recipients = append(recipients, r)
	}
	var out bytes.Buffer
	text := armor.NewWriter(&out)
	w, err := age.Encrypt(text, recipients...)
	if err != nil {
		return nil, err
	}
	_, err = fmt.Fprintf(w, "# Recovery key of the encrypted data partitions of a Strongroom node: see imagebuild help encryption\nnode: %s\nkey-id: %s\nmade: %s\nkey: %s\n",
		nodeID, k.id, now.UTC().Format(time.RFC3339), k.text.Reveal())
	if err := errors.Join(err, w.Close(), text.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}
