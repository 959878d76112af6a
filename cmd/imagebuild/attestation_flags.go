package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/attestation"
)

// attestationFlags are the flags of the commands that trust a machine's TPM with a secret. These commands also have --attest.
type attestationFlags struct {
	command     *cobra.Command
	cas, waived []string
}

func (f *attestationFlags) register(c *cobra.Command) {
	f.command = c
	c.Flags().StringArrayVar(&f.cas, "tpm-ca", nil, "trust the TPM manufacturers' CA certificates in `PATH`, a file or a directory; repeatable")
	c.Flags().StringArrayVar(&f.waived, "waive", nil, "accept a machine that fails this `CHECK` ("+strings.Join(attestation.Checks(), ", ")+"); repeatable")
}

// policy adds what a cluster's directory contains to the flags and the images. dir may be empty.
func (f *attestationFlags) policy(dir clusterdir.Directory, images []measure.Statement) (attestation.Policy, error) {
	for _, name := range f.waived {
		if !slices.Contains(attestation.Checks(), name) {
			err := fmt.Errorf("--waive: %q is not one of %s", name, strings.Join(attestation.Checks(), ", "))
			return attestation.Policy{}, &usageError{f.command.CommandPath(), err}
		}
	}
	p := attestation.Policy{Images: images, Waived: f.waived}
	if err := p.AddCAs(f.cas...); err != nil {
		return attestation.Policy{}, err
	}
	if dir == "" {
		return p, nil
	}
	return bake.ExtendPolicy(p, dir)
}

func attestFlag(c *cobra.Command, files *[]string) {
	c.Flags().StringArrayVar(files, "attest", nil,
		"require a TPM's proof that a node has booted the image with this measurements.json (`FILE`); repeatable")
}

// readAttestedImages reads the files of --attest.
func readAttestedImages(files []string) ([]measure.Statement, error) {
	var images []measure.Statement
	for _, name := range files {
		image, err := readMeasurements(name)
		if err != nil {
			return nil, fmt.Errorf("--attest: %w", err)
		}
		images = append(images, *image)
	}
	return images, nil
}
