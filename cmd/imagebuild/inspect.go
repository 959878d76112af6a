package main

import (
	"bytes"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strings"

	"github.com/foxboron/go-uefi/efi/signature"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/leaks"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
)

// exitUnknown is the same as hostcheck's: nothing failed, but something could not be checked.
const exitUnknown = 2

// verdictError ends the program with an exit code of its own. The result is on standard output already.
type verdictError struct {
	code int
	error
}

func (e *verdictError) Unwrap() error { return e.error }

type inspectFlags struct {
	format                 *string
	output                 string
	certificates           []string
	allowedLeaks           []string
	rootHash, measurements string
}

func newInspectCommand() *cobra.Command {
	var f inspectFlags
	c := &cobra.Command{
		Use:   "inspect IMAGE",
		Short: "Show and verify the contents of an image without booting it",
		Long: `inspect shows the contents of an image and verifies them. It needs no root privileges, and it does not mount, boot or
change the image. It checks:

  - both copies of the partition table, and the EFI system partition
  - the unified kernel image and its signature
  - the whole dm-verity hash tree of the root file system
  - the root file system against its own baseline, as hostcheck does at the stage image

IMAGE is a disk (raw, qcow2, vmdk, fixed vhd, raw.tar.gz or ova), an ISO, a unified kernel image, a netboot bundle, or
the output directory of a bake. The files of an output directory are also compared with its manifest. You can inspect a disk that
another tool made; whatever cannot be checked there is reported as unknown. The JSON output has the schema
` + inspect.Schema + `.

The exit status is 0 if every check passes, 1 if a check fails, 2 if a check could not be run, and 64 for a usage
error.`,
		Example: `  imagebuild inspect out/image
  imagebuild inspect out/image/disk.qcow2 --certificate out/image/secure-boot/db.cer
  imagebuild inspect --format json disk.raw | jq '.checks[] | select(.verdict != "pass")'`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{c.CommandPath(), fmt.Errorf("want one image, got %d", len(args))}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			options, err := f.options()
			if err != nil {
				return &usageError{c.CommandPath(), err}
			}
			if f.output != "" {
				if err := atomicfile.CheckWritable(f.output); err != nil {
					return err
				}
			}
			// The rules of the leak scan and the program itself take half of the 100 MiB that an inspection may have; the collector keeps
			// the rest small, for a twentieth of the time.
			debug.SetGCPercent(25)
			i, err := inspect.Inspect(c.Context(), args[0], options)
			if err != nil {
				return &verdictError{exitUnknown, fmt.Errorf("inspect: %w", err)}
			}
			if err := writeTo(c, f.output, func(w io.Writer) error { return f.write(w, i) }); err != nil {
				return err
			}
			switch i.Verdict {
			case inspect.Pass:
				return nil
			case inspect.Fail:
				return &verdictError{exitFailure, errors.New("the image failed verification")}
			}
			return &verdictError{exitUnknown, errors.New("not everything could be checked")}
		},
	}
	f.format = formatFlag(c, textOrJSON)
	outputFlag(c, &f.output)
	c.Flags().StringArrayVar(&f.certificates, "certificate", nil, "`FILE` with a trusted certificate for the kernel's signature: PEM, DER, or a signature list (db.esl); can be repeated")
	c.Flags().StringArrayVar(&f.allowedLeaks, "allow-leak", nil, "allow a finding of the secret scan, as `PATH:KIND[:FINGERPRINT]`; can be repeated")
	c.Flags().StringVar(&f.rootHash, "root-hash", "", "expected dm-verity root hash, as `HEX`")
	c.Flags().StringVar(&f.measurements, "measurements", "", "`FILE` with the expected measurements (measurements.json)")
	return c
}

// options reads the files of the flags, and reports all errors at once.
func (f *inspectFlags) options() (inspect.Options, error) {
	var o inspect.Options
	var mistakes []error
	for _, name := range f.certificates {
		list, err := readCertificates(name)
		if err != nil {
			mistakes = append(mistakes, fmt.Errorf("--certificate: %s: %w", name, err))
		}
		o.Certificates = append(o.Certificates, list...)
	}
	if f.rootHash != "" {
		if b, err := hex.DecodeString(f.rootHash); err != nil || len(b) < 32 {
			mistakes = append(mistakes, fmt.Errorf("--root-hash: %q is not a root hash in hex", f.rootHash))
		}
		o.RootHash = f.rootHash
	}
	for _, text := range f.allowedLeaks {
		parts := strings.SplitN(text, ":", 3)
		a := leaks.Allowance{Path: parts[0], Reason: "--allow-leak"}
		if len(parts) > 1 {
			a.Kind = parts[1]
		}
		if len(parts) > 2 {
			a.Fingerprint = parts[2]
		}
		if err := a.Validate(); err != nil {
			mistakes = append(mistakes, fmt.Errorf("--allow-leak: %q is not PATH:KIND[:FINGERPRINT]: %w", text, err))
		}
		o.AllowedLeaks = append(o.AllowedLeaks, a)
	}
	if f.measurements != "" {
		var err error
		if o.Measurements, err = readMeasurements(f.measurements); err != nil {
			mistakes = append(mistakes, fmt.Errorf("--measurements: %w", err))
		}
	}
	return o, errors.Join(mistakes...)
}

func readMeasurements(name string) (*measure.Statement, error) {
	content, err := text.ReadFile(name)
	if err != nil {
		return nil, err
	}
	statement, err := measure.Parse(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return &statement, nil
}

// readCertificates reads one or more certificates, or those of a signature list.
func readCertificates(name string) ([]*x509.Certificate, error) {
	content, err := text.ReadFile(name)
	if err != nil {
		return nil, err
	}
	if c, err := secureboot.ParseCertificate(content); err == nil {
		return []*x509.Certificate{c}, nil
	}
	if !bytes.HasPrefix(content, certificateList) {
		return certificates.Parse(content)
	}
	db, err := signature.ReadSignatureDatabase(bytes.NewReader(content))
	if err != nil {
		return nil, fmt.Errorf("not a signature list: %w", err)
	}
	var out []*x509.Certificate
	for _, list := range db {
		for _, entry := range list.Signatures {
			if list.SignatureType != signature.CERT_X509_GUID {
				continue
			}
			c, err := x509.ParseCertificate(entry.Data)
			if err != nil {
				return nil, fmt.Errorf("parse certificate: %w", err)
			}
			out = append(out, c)
		}
	}
	if len(out) == 0 {
		return nil, errors.New("no certificate in it")
	}
	return out, nil
}

// certificateList begins an EFI_SIGNATURE_LIST of X.509 certificates.
var certificateList = []byte{0xa1, 0x59, 0xc0, 0xa5, 0xe4, 0x94, 0xa7, 0x4a, 0x87, 0xb5, 0xab, 0x15, 0x5c, 0x2b, 0xf0, 0x72}

func (f *inspectFlags) write(w io.Writer, i *inspect.Inspection) error {
	if *f.format == commandline.JSON {
		return inspect.WriteJSON(w, i)
	}
	return inspect.WriteText(w, i, wantsColor(w))
}
