package builder

import (
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// checkKeys checks the blocks secure_boot and pcr_policy without reading their files.
func (c *Config) checkKeys(wrong *packer.Errors) {
	if c.Parameters[baseline.DataEncryption] == "tpm" && (c.SecureBoot == nil || c.PCRPolicy == nil) {
		wrong.Add("parameters", "%s = tpm requires the blocks secure_boot and pcr_policy: without them no node can create its data partitions", baseline.DataEncryption)
	}
	if c.Parameters[baseline.SelfUnseal] == "tpm" && c.BootTest != nil {
		wrong.Add("boot_test", "passes node.hcl by SMBIOS, which an image with %s ignores: remove the block", baseline.SelfUnseal)
	}
	if b := c.SecureBoot; b != nil {
		if b.Key == "" {
			wrong.Add("secure_boot.key", "is required: the path of a private key, PEM")
		}
		if b.Certificate == "" {
			wrong.Add("secure_boot.certificate", "is required: the path of the key's certificate, PEM or DER")
		}
		for _, name := range slices.Sorted(maps.Keys(b.Firmware)) {
			switch {
			case name == image.EnrolledFirmware:
				wrong.Add("secure_boot.firmware", "%s is reserved for machines that enrolled the keys of the image: use another name", name)
			case name == "" || b.Firmware[name] == "":
				wrong.Add("secure_boot.firmware", "%q = %q: set a name and the directory with the machine's signature lists", name, b.Firmware[name])
			}
		}
	}
	if b := c.PCRPolicy; b != nil {
		switch {
		case b.Key == "":
			wrong.Add("pcr_policy.key", "is required: the path of a private key, PEM")
		case c.SecureBoot != nil && b.Key == c.SecureBoot.Key && b.Key != packer.Unknown:
			wrong.Add("pcr_policy.key", "is the key of secure_boot: use another one, because its holder can unseal the secrets of nodes")
		}
	}
}

// readKeys opens the signing keys when the build starts: Prepare reads no secrets. All errors are reported at once.
func (c *Config) readKeys(spec *image.Spec) error {
	var wrong packer.Errors
	if b := c.SecureBoot; b != nil {
		spec.SecureBoot = b.identity(&wrong)
		spec.Firmware = b.firmware(&wrong)
	}
	if b := c.PCRPolicy; b != nil {
		key, err := sign.OpenKey(b.Key)
		if err == nil {
			var policy measure.PolicyKey
			if policy, err = measure.NewPolicyKey(key); err == nil {
				spec.PolicyKey = &policy
			}
		}
		if err != nil {
			wrong.Add("pcr_policy.key", "%w", err)
		}
	}
	return wrong.Err()
}

func (b *SecureBootConfig) identity(wrong *packer.Errors) *secureboot.Identity {
	key, keyErr := sign.OpenKey(b.Key)
	if keyErr != nil {
		wrong.Add("secure_boot.key", "%w", keyErr)
	}
	content, err := text.ReadFile(b.Certificate)
	if err != nil {
		wrong.Add("secure_boot.certificate", "%w", err)
		return nil
	}
	certificate, err := secureboot.ParseCertificate(content)
	if err != nil {
		wrong.Add("secure_boot.certificate", "%s: %w", b.Certificate, err)
		return nil
	}
	if keyErr != nil {
		return nil
	}
	identity, err := secureboot.New(key, certificate)
	if err != nil {
		wrong.Add("secure_boot", "%w", err)
		return nil
	}
	return &identity
}

// firmware reads the signature lists of the machines to predict PCR 7 for.
func (b *SecureBootConfig) firmware(wrong *packer.Errors) []measure.Firmware {
	var machines []measure.Firmware
	for _, name := range slices.Sorted(maps.Keys(b.Firmware)) {
		f := measure.Firmware{Name: name, SecureBoot: true}
		found := false
		for variable, value := range map[string]*[]byte{"PK": &f.PK, "KEK": &f.KEK, "db": &f.DB, "dbx": &f.DBX} {
			content, err := text.ReadFile(filepath.Join(b.Firmware[name], variable+".esl"))
			switch {
			case err == nil:
				*value, found = content, true
			case !errors.Is(err, fs.ErrNotExist):
				wrong.Add("secure_boot.firmware", "%s: %w", name, err)
			}
		}
		if !found {
			wrong.Add("secure_boot.firmware", "%s: no PK.esl, KEK.esl, db.esl or dbx.esl in %s", name, b.Firmware[name])
			continue
		}
		machines = append(machines, f)
	}
	return machines
}
