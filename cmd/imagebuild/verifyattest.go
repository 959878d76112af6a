package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/attestation"
)

type verifyAttestFlags struct {
	nonce, measurements, report string
	key                         attestation.KeyFiles
	installed                   string
	pcrs                        []string
	format                      *string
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
  - the PCRs and the firmware's event log show the boot that the image's measurements.json expects
  - each PCR that you set with --pcr has exactly that value

The directory of a cluster supplies the measurements of the images that its nodes may run.

The JSON output has the schema ` + appraise.Schema + `. The exit status is 0 if every check passes, 1 if a check fails,
and 64 for a usage error.`,
		Example: `  NONCE=$(openssl rand -hex 32)
  curl --cacert ca.pem --cert alice.pem "https://node-1:9810/attest?nonce=$NONCE" > attestation.json
  imagebuild verify-attest attestation.json --nonce $NONCE --ak node-1.ak.pem --measurements out/image/measurements.json`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{c.CommandPath(), fmt.Errorf("want one attestation, got %d", len(args))}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			policy, err := f.policy(clusterOf(c).dir)
			if err != nil {
				return err
			}
			want, err := f.expectation()
			if err != nil {
				return &usageError{c.CommandPath(), err}
			}
			document, err := openAttestation(c.InOrStdin(), args[0])
			if err != nil {
				return err
			}
			result, err := policy.Verify(document, *want)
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
	c.Flags().StringVar(&f.key.Pinned, "ak", "", "`FILE` with the pinned attestation key, PEM")
	c.Flags().StringVar(&f.key.Certificate, "ak-certificate", "", "`FILE` with the certificate of the attestation key, PEM, and intermediate certificates")
	c.Flags().StringVar(&f.key.CAs, "ca", "", "`FILE` with the trusted CA certificates, PEM")
	c.Flags().StringVar(&f.measurements, "measurements", "", "`FILE` with the PCR values of the image (measurements.json)")
	c.Flags().StringVar(&f.installed, "installed-with", "",
		"`FILE` with the measurements of the first image of a node that was upgraded in place, whose boot loader it still has")
	c.Flags().StringArrayVar(&f.pcrs, "pcr", nil, "expected value of a PCR, as `INDEX=HEX`, in addition to or instead of the image's; can be repeated")
	c.Flags().StringVar(&f.report, "report", "", "`FILE` with the report, instead of the one in the attestation")
	f.format = formatFlag(c, textOrJSON)
	checkFlags(c, f.check)
	return onCluster(c, clusterUse{arguments: "FILE", fallback: func([]string) fallback {
		if c.Flags().Changed("measurements") || len(f.pcrs) > 0 {
			return toFiles
		}
		return noFallback
	}})
}

// policy returns the images of a directory, unless --measurements names one. dir may be empty.
func (f *verifyAttestFlags) policy(dir clusterdir.Directory) (attestation.Policy, error) {
	if dir == "" || f.measurements != "" {
		return attestation.Policy{}, nil
	}
	p, err := bake.ExtendPolicy(attestation.Policy{}, dir)
	if err == nil && len(p.Images) == 0 {
		return p, hints.With(fmt.Errorf("%s contains no measurements of an image", dir), "name the image's file with --measurements")
	}
	return p, err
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
	want.Key, err = f.key.Read()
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
	*want, err = attestation.ExpectImage(*want, *want.Measurements, first)
	return err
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

func (f *verifyAttestFlags) check(c *cobra.Command, _ []string) error {
	var missing []error
	if f.nonce == "" {
		missing = append(missing, errors.New("--nonce is required: name the one that you have sent to the node"))
	}
	if f.key.Pinned == "" && (f.key.Certificate == "" || f.key.CAs == "") {
		missing = append(missing, errors.New("--ak is required, or --ak-certificate and --ca"))
	}
	if f.measurements == "" && len(f.pcrs) == 0 && clusterOf(c).dir == "" {
		missing = append(missing, errors.New("--measurements or --pcr is required: without an expected value every quote would pass"))
	}
	return errors.Join(missing...)
}
