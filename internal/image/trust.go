package image

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
)

// EnrolmentDir is the output directory's folder with the files for enrolling the Secure Boot key in a machine's firmware.
const EnrolmentDir = "secure-boot"

// EnrolledFirmware is the name, in the measurements, of firmware with only the keys of EnrolmentDir.
const EnrolledFirmware = "enrolment-bundle"

// addPolicies adds the sections with the signed PCR policies and their public key. The boot stub measures the key but not the policies, so it first
// builds an image with the key alone to compute the values to sign.
func (a *Assembly) addPolicies(ctx context.Context, u uki, sections []section) ([]section, error) {
	key := a.spec.PolicyKey
	if key == nil || u.noSecrets {
		return sections, nil
	}
	public, err := key.PEM()
	if err != nil {
		return nil, err
	}
	const keyExt, policyExt = ".pcrpkey", ".pcrsig"
	if err := a.box.files.WriteFile(u.name+keyExt, public, 0o644); err != nil {
		return nil, err
	}
	sections = slices.Insert(sections, 0, section{name: keyExt, file: u.name + keyExt})
	if err := a.addSections(ctx, u.name, sections); err != nil {
		return nil, err
	}
	measured, err := a.readUKI(u.name)
	if err != nil {
		return nil, err
	}
	policies, err := a.signPolicies(*key, measured)
	if err != nil {
		return nil, err
	}
	if err := a.box.files.WriteFile(u.name+policyExt, policies, 0o644); err != nil {
		return nil, err
	}
	return slices.Insert(sections, 0, section{name: policyExt, file: u.name + policyExt}), nil
}

func (a *Assembly) signPolicies(key measure.PolicyKey, measured measure.Image) (policies []byte, err error) {
	if a.spec.Parameters[baseline.SelfUnseal] == "tpm" {
		key, err = key.WithShares()
		if err != nil {
			return nil, err
		}
	}
	return key.Sign(measured.PCR11())
}

func (a *Assembly) readUKI(name string) (measure.Image, error) {
	f, err := a.box.files.Open(name)
	if err != nil {
		return measure.Image{}, err
	}
	defer f.Close()
	return measure.ReadImage(f)
}

// signUKI signs the unified kernel image in place.
func (a *Assembly) signUKI(u uki) error {
	if a.spec.SecureBoot == nil {
		return nil
	}
	in, err := a.box.files.Open(u.name)
	if err != nil {
		return err
	}
	defer in.Close()
	signed := u.name + ".signed"
	out, err := a.box.files.Create(signed)
	if err != nil {
		return err
	}
	if err := errors.Join(a.spec.SecureBoot.SignProgram(out, in), out.Close()); err != nil {
		return err
	}
	return a.box.files.Rename(signed, u.name)
}

// measuredName returns the name of a unified kernel image in the measurements.
func (u uki) measuredName() string {
	if u.name == diskUKI {
		return "disk"
	}
	return strings.TrimSuffix(u.name, ".efi")
}

// measureUKI computes the PCR values of a finished unified kernel image.
func (a *Assembly) measureUKI(ctx context.Context, u uki) error {
	f, err := a.box.files.Open(u.name)
	if err != nil {
		return err
	}
	defer f.Close()
	read, err := measure.ReadImage(f)
	if err != nil {
		return err
	}
	program, err := secureboot.Digest(f)
	if err != nil {
		return err
	}
	kernel, err := measure.Program(f, ".linux")
	if err != nil {
		return err
	}
	kernelDigest, err := secureboot.Digest(kernel)
	if err != nil {
		return fmt.Errorf("cannot hash the kernel: %w", err)
	}
	whole, _, err := digest.Of(ctx, io.NewSectionReader(f, 0, 1<<62))
	if err != nil {
		return err
	}
	k := measure.Kernel{
		Name: u.measuredName(), Stub: read.Stub, SHA256: whole, Authenticode: program, CommandLine: u.commandLine,
		PCR11: read.PCR11(), PCR4: measure.PCR4(program), PCR4Open: measure.PCR4(program, kernelDigest),
	}
	if u.inSlot {
		k.Linux = kernelDigest
		k = k.StartedBy(*a.loader)
	}
	if a.spec.PolicyKey != nil && !u.noSecrets {
		k.PolicyKey = a.spec.PolicyKey.Fingerprint()
	}
	if id := a.spec.SecureBoot; id != nil {
		k.Certificate = id.Fingerprint()
		for _, firmware := range append([]measure.Firmware{enrolled(id)}, a.spec.Firmware...) {
			authority, err := firmware.Authority(id.Certificate().Raw)
			if err != nil {
				return hints.With(fmt.Errorf("firmware %s would not boot the image: %w", firmware.Name, err), "enrol the certificate there, or remove the machine from firmware in secure_boot")
			}
			k.Firmware = append(k.Firmware, measure.FirmwareValue{Name: firmware.Name, PCR7: firmware.PCR7(authority)})
		}
	}
	a.kernels = append(a.kernels, k)
	return nil
}

// enrolled returns firmware that trusts only id.
func enrolled(id *secureboot.Identity) measure.Firmware {
	list := id.SignatureList()
	return measure.Firmware{Name: EnrolledFirmware, SecureBoot: true, PK: list, KEK: list, DB: list}
}

// stageTrust writes the measurements, and for a signed image the files to enrol its key.
func (a *Assembly) stageTrust(dir string) ([]SideFile, error) {
	statement, err := measure.Statement{Image: a.spec.Name, Version: a.spec.Version, RootHash: a.result.RootHash, Kernels: a.kernels}.Marshal()
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{measure.FileName: statement}
	if a.spec.SecureBoot != nil {
		bundle, err := a.spec.SecureBoot.Bundle(a.spec.Epoch)
		if err != nil {
			return nil, err
		}
		if err := os.Mkdir(filepath.Join(dir, EnrolmentDir), 0o755); err != nil {
			return nil, err
		}
		for name, content := range bundle {
			files[path.Join(EnrolmentDir, name)] = content
		}
	}
	return writeBeside(dir, files)
}

// writeBeside writes files into the output directory, by their path relative to dir.
func writeBeside(dir string, files map[string][]byte) ([]SideFile, error) {
	var written []SideFile
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := os.WriteFile(filepath.Join(dir, filepath.FromSlash(name)), files[name], 0o644); err != nil {
			return nil, err
		}
		written = append(written, SideFile{Name: name, Size: int64(len(files[name])), SHA256: digest.Bytes(files[name])})
	}
	return written, nil
}
