package slotwriter

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Writer stages images on a running node. The caller keeps two stagings, or a staging and a reboot, apart.
type Writer struct {
	Node         slot.Node
	Profile      control.Profile // of the running image
	Architecture string          // "amd64"
	OpenDisk     func() (Disk, error)
	Now          func() time.Time
	Progress     func(format string, args ...any)
}

// Insist lists the refusals that the operator overrides.
type Insist struct {
	Older       bool `json:"allow_older,omitempty"`        // the image's version is older, or cannot be compared
	OlderServer bool `json:"allow_older_server,omitempty"` // a newer server has opened the data
	Retry       bool `json:"retry,omitempty"`              // the image's trial has failed on this node
}

// The files that describe what the firmware and the TPM accept.
const (
	policyKeyPath = "/run/systemd/tpm2-pcr-public-key.pem"
	forbiddenPath = "/sys/firmware/efi/efivars/dbx-d719b2cb-3d3a-4596-a3bc-dad00e67656f"
)

const replaceHint = "replace the node instead (see imagebuild help replace-machine)"

// ErrOneSlot is the answer of a node whose image was baked without slots.
var ErrOneSlot = hints.With(errors.New("this node has one slot, so it cannot be upgraded in place"),
	"replace it with imagebuild rollout; if the new image has a slots block, later upgrades can be in place")

func (w Writer) path(name string) string          { return filepath.Join(w.Node.Root, name) }
func (w Writer) read(name string) ([]byte, error) { return text.ReadFile(w.path(name)) }

// readOptional returns nothing for a file that does not exist.
func (w Writer) readOptional(name string) ([]byte, error) {
	content, err := w.read(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return content, err
}

// Keys returns the keys that may sign an upgrade. They are part of the running root, which dm-verity protects.
func (w Writer) Keys() (keys []crypto.PublicKey, _ error) {
	if !w.Node.HasSlots() {
		return nil, ErrOneSlot
	}
	for _, name := range []string{baseline.KeyPath, slotstate.KeysPath} {
		content, err := w.readOptional(name)
		if err != nil {
			return nil, err
		}
		more, err := signature.ParsePublicKeys(content)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		keys = append(keys, more...)
	}
	return keys, nil
}

// Admit returns the reason why the node refuses an image. It changes nothing. The reasons that the operator can
// override come last, so that nobody insists on an image that cannot work.
func (w Writer) Admit(o *Offer, insist Insist) error {
	running, err := w.Node.RootHash()
	if err != nil {
		return err
	}
	state, err := w.Node.State()
	switch {
	case err != nil:
		return err
	case o.RootHash == running:
		return fmt.Errorf("the node already runs %s", o.Image)
	case state.OnTrial(running):
		return hints.With(slot.ErrOnTrial, "wait until it is permanent, or until the node has fallen back")
	case !o.validUntil.IsZero() && w.Now().After(o.validUntil):
		return hints.With(fmt.Errorf("the image's statement expired at %s", o.validUntil.Format(time.RFC3339)),
			"bake the image again, or correct the node's clock")
	}
	if err := cmp.Or(o.manifest.FeatureLevel.Check("the image"), w.suitsNode(o), w.suitsFirmware(o), w.suitsTPM(o), w.fitsDisk(o)); err != nil {
		return err
	}
	if err := state.CheckNotFailed(o.RootHash); err != nil && !insist.Retry {
		return hints.With(err, "fix the image, or run imagebuild node forget-images if the cause was elsewhere")
	}
	if server, known := release.Parse(o.manifest.Slots.ServerRelease); !known {
		return errors.New("the image's manifest does not name the release of its server")
	} else if state.Older(server) && !insist.OlderServer {
		return hints.With(fmt.Errorf("the image's server %s is older than %s, which has opened this node's data", server,
			state.NewestServer), "an admin can run imagebuild node upgrade --allow-older-server, if that release can read the data")
	}
	if insist.Older {
		return nil
	}
	return w.notOlder(o)
}

// keptParameters describe how the data is stored, and where the peers and the operator find the node.
var keptParameters = []string{"data_encryption", "api_port", "cluster_port", "operator_port"}

func (w Writer) suitsNode(o *Offer) error {
	server, platform, _ := strings.Cut(o.profile, "/")
	switch {
	case o.manifest.Slots == nil:
		return hints.With(errors.New("the image was baked with one slot, so it could not end its trial"),
			"bake it with a slots block")
	case o.manifest.Architecture != w.Architecture:
		return fmt.Errorf("the image is for %s, and this machine is %s", o.manifest.Architecture, w.Architecture)
	case server != w.Profile.Server:
		return fmt.Errorf("the image's server is %s, and this node runs %s", server, w.Profile.Server)
	case (platform == control.Container) != (w.Profile.Platform == control.Container):
		return hints.With(fmt.Errorf("the image is for the platform %s, and this node's platform is %s", platform, w.Profile.Platform),
			fmt.Sprintf("bake it with the profile %s/%s", server, w.Profile.Platform))
	}
	for _, name := range keptParameters {
		// Only Debian 13 has data_encryption, whose default is none.
		if own, theirs := cmp.Or(w.Profile.Parameters[name], "none"), cmp.Or(o.parameters[name], "none"); own != theirs {
			return hints.With(fmt.Errorf("the image's %s is %s, and this node's is %s", name, theirs, own),
				"bake the image with the node's value, or "+replaceHint)
		}
	}
	return nil
}

// suitsFirmware refuses what Secure Boot would refuse, because the machine would then wait in its firmware instead of
// falling back.
func (w Writer) suitsFirmware(o *Offer) error {
	if _, state := source.SecureBoot(cmp.Or(w.Node.Root, "/")); state == "off" {
		return nil // a state that is unknown counts as on
	}
	own, err := w.readOptional(slotstate.CertificatePath)
	if err != nil {
		return err
	}
	const hint = "bake the image with the secure_boot block of the running image, or " + replaceHint
	switch theirs := o.kernel.Certificate; {
	case theirs == "":
		return hints.With(errors.New("the image's kernel is not signed, so Secure Boot would not start it"), hint)
	case theirs != string(bytes.TrimSpace(own)):
		if err := w.expectsCertificate(o.kernel); err != nil {
			return hints.With(fmt.Errorf("the image's kernel is signed with another Secure Boot certificate (%.16s) than the "+
				"running kernel (%.16s), and %w", theirs, own, err),
				"bake the image with the secure_boot block of the running image, or see imagebuild help change-signing-certificate")
		}
	}
	forbidden, err := w.readOptional(forbiddenPath)
	if sum, _ := hex.DecodeString(o.kernel.Authenticode); len(sum) > 0 && bytes.Contains(forbidden, sum) {
		return errors.New("the firmware's dbx forbids the image's kernel, so Secure Boot would not start it")
	}
	return err
}

// suitsTPM refuses an image for which the TPM would not unlock the data.
func (w Writer) suitsTPM(o *Offer) error {
	if w.Profile.Parameters["data_encryption"] != "tpm" {
		return nil
	}
	content, err := w.read(policyKeyPath)
	if err != nil {
		return fmt.Errorf("cannot read the key that the data is bound to: %w", err)
	}
	key, err := certificates.PublicKey(bytes.TrimRight(content, "\x00"))
	own, ok := key.(*rsa.PublicKey)
	if err != nil || !ok {
		return fmt.Errorf("%s contains no RSA key", policyKeyPath)
	}
	if digest.Bytes(x509.MarshalPKCS1PublicKey(own)) != o.kernel.PolicyKey {
		return hints.With(errors.New("the image has another policy key, so the TPM would not unlock the data for it"),
			"bake the image with the pcr_policy block of the running image, or "+replaceHint)
	}
	return nil
}

func (w Writer) notOlder(o *Offer) error {
	content, err := w.read("/etc/os-release")
	if err != nil {
		return err
	}
	own := map[string]string{}
	for line := range strings.Lines(string(content)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		own[name] = strings.Trim(value, `"`)
	}
	const hint = "an admin can run imagebuild node upgrade --allow-older"
	switch name, version := own["IMAGE_ID"], own["IMAGE_VERSION"]; {
	case o.Name != name:
		return hints.With(fmt.Errorf("the image is named %s and the running one %s, so it may be older", o.Name, name), hint)
	case formOf(o.Version) != formOf(version):
		return hints.With(fmt.Errorf("the image's version %s cannot be compared with the running %s", o.Version, version),
			hint)
	case compareVersions(o.Version, version) < 0:
		return hints.With(fmt.Errorf("the image's version %s is older than the running %s", o.Version, version), hint)
	}
	return nil
}
