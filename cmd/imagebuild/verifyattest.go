package main

import (
	"crypto"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
)

type verifyAttestFlags struct {
	nonce, key, certificate, authorities, measurements, report string
	installed                                                  string
	pcrs                                                       []string
	format                                                     *string
}

// errNotAttested is reported in full on standard output.
var errNotAttested = errors.New("the node is not attested")

func newVerifyAttestCommand() *cobra.Command {
	var f verifyAttestFlags
	c := &cobra.Command{
		Use:   "verify-attest FILE",
		Short: "Verify the TPM attestation of a node",
		Long: `verify-attest checks that a node booted the expected image, using an attestation that the node's TPM signed. FILE
comes from "hostcheck attest" or from /attest on the node's telemetry port. "-" reads standard input.

The command checks that:

  - the attestation key is the one you pinned (--ak), or one that your CA certified (--ak-certificate and --ca)
  - the key signed the PCR values, the nonce that you sent, and the digest of the node's report
  - the report passes and names the expected root hash
  - each PCR has the value in the image's measurements.json, or the value that you set with --pcr

The JSON output has the schema ` + appraise.Schema + `. The exit status is 0 if every check passes, 1 if a check fails,
and 64 for a usage error.`,
		Example: `  NONCE=$(openssl rand -hex 32)
  curl --cacert ca.pem "https://node-1:9810/attest?nonce=$NONCE" > attestation.json
  imagebuild verify-attest attestation.json --nonce $NONCE --ak node-1.ak.pem --measurements out/image/measurements.json`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{c.CommandPath(), fmt.Errorf("want one attestation, got %d", len(args))}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			want, err := f.expectation()
			if err != nil {
				return &usageError{c.CommandPath(), err}
			}
			document, err := openAttestation(c.InOrStdin(), args[0])
			if err != nil {
				return err
			}
			result, err := appraise.Verify(document, *want)
			if err != nil {
				return err
			}
			if *f.format == commandline.JSON {
				err = commandline.WriteJSON(c.OutOrStdout(), result)
			} else {
				err = appraise.WriteText(c.OutOrStdout(), result)
			}
			if err != nil {
				return err
			}
			if !result.Pass {
				return errNotAttested
			}
			return nil
		},
	}
	c.Flags().StringVar(&f.nonce, "nonce", "", "nonce that you sent, as `HEX`")
	c.Flags().StringVar(&f.key, "ak", "", "`FILE` with the pinned attestation key, PEM")
	c.Flags().StringVar(&f.certificate, "ak-certificate", "", "`FILE` with the certificate of the attestation key, PEM, and intermediate certificates")
	c.Flags().StringVar(&f.authorities, "ca", "", "`FILE` with the trusted CA certificates, PEM")
	c.Flags().StringVar(&f.measurements, "measurements", "", "`FILE` with the PCR values of the image (measurements.json)")
	c.Flags().StringVar(&f.installed, "installed-with", "",
		"`FILE` with the measurements of the first image of a node that was upgraded in place, whose boot loader it still has")
	c.Flags().StringArrayVar(&f.pcrs, "pcr", nil, "expected value of a PCR, as `INDEX=HEX`, in addition to or instead of the image's; can be repeated")
	c.Flags().StringVar(&f.report, "report", "", "`FILE` with the report, instead of the one in the attestation")
	f.format = formatFlag(c, textOrJSON, commandline.JSON)
	return c
}

// expectation reads the expected values, and reports all errors at once.
func (f *verifyAttestFlags) expectation() (*appraise.Expectation, error) {
	want := &appraise.Expectation{PCRs: map[int]measure.Digest{}}
	var mistakes []error
	mistake := func(flag string, err error) {
		if err != nil {
			mistakes = append(mistakes, fmt.Errorf("%s: %w", flag, err))
		}
	}
	var err error
	want.Nonce, err = attest.ParseNonce(f.nonce)
	mistake("--nonce", err)
	want.Key, err = f.trusted()
	mistake("--ak", err)
	if f.measurements != "" {
		want.Measurements, err = readMeasurements(f.measurements)
		mistake("--measurements", err)
	}
	if want.Measurements != nil {
		want.Signers = appraise.Signers(*want.Measurements)
	}
	if f.installed != "" {
		mistake("--installed-with", f.keepLoader(want))
	}
	for _, pcr := range f.pcrs {
		mistake("--pcr", parsePCR(pcr, want.PCRs))
	}
	if f.measurements == "" && len(f.pcrs) == 0 {
		mistakes = append(mistakes, errors.New("--measurements or --pcr is required: without an expected value every quote would pass"))
	}
	if f.report != "" {
		content, err := text.ReadFile(f.report)
		if err == nil {
			want.Report, err = text.UTF8(content) // the bytes that the node has sent, whichever shell saved them
		}
		mistake("--report", err)
	}
	return want, errors.Join(mistakes...)
}

// keepLoader changes the measurements to those of a node that has the boot loader of an earlier image.
func (f *verifyAttestFlags) keepLoader(want *appraise.Expectation) error {
	if want.Measurements == nil {
		return errors.New("requires valid --measurements")
	}
	first, err := readMeasurements(f.installed)
	if err != nil {
		return err
	}
	want.Signers = append(want.Signers, appraise.Signers(*first)...)
	*want.Measurements, err = want.Measurements.UpgradedFrom(*first)
	return err
}

func (f *verifyAttestFlags) trusted() (crypto.PublicKey, error) {
	switch {
	case f.key != "" && f.certificate == "" && f.authorities == "":
		content, err := text.ReadFile(f.key)
		if err != nil {
			return nil, err
		}
		key, err := appraise.ParseKey(content)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.key, err)
		}
		return key, nil
	case f.key == "" && f.certificate != "" && f.authorities != "":
		chain, err := text.ReadFile(f.certificate)
		if err != nil {
			return nil, err
		}
		authorities, err := text.ReadFile(f.authorities)
		if err != nil {
			return nil, err
		}
		key, err := appraise.KeyOfCertificate(chain, authorities, time.Now())
		if err != nil {
			return nil, fmt.Errorf("%s, %s: %w", f.certificate, f.authorities, err)
		}
		return key, nil
	}
	return nil, errors.New("want --ak, or --ak-certificate and --ca")
}

// parsePCR reads "7=HEX".
func parsePCR(text string, into map[int]measure.Digest) error {
	number, value, ok := strings.Cut(text, "=")
	index, err := strconv.Atoi(number)
	if !ok || err != nil || index < 0 || index > 23 {
		return fmt.Errorf("%q is not INDEX=HEX", text)
	}
	if _, twice := into[index]; twice {
		return fmt.Errorf("PCR %d has two values", index)
	}
	var digest measure.Digest
	if err := digest.UnmarshalText([]byte(value)); err != nil {
		return err
	}
	into[index] = digest
	return nil
}

// openAttestation reads one from a file, or from in when the name is "-".
func openAttestation(in io.Reader, name string) (*attest.Document, error) {
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("open attestation: %w", err)
		}
		defer file.Close()
		in = file
	}
	text, err := io.ReadAll(io.LimitReader(in, attest.MaxDocument+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	document, err := attest.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return document, nil
}
