package attestation

import (
	"crypto"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
)

// This file verifies a saved attestation, without a connection to its node.

// KeyFiles name the trusted attestation key: either the pinned key, or its certificate and the CAs.
type KeyFiles struct {
	Pinned, Certificate, CAs string
}

// Read returns the key.
func (f KeyFiles) Read() (crypto.PublicKey, error) {
	switch {
	case f.Pinned != "" && f.Certificate == "" && f.CAs == "":
		content, err := text.ReadFile(f.Pinned)
		if err != nil {
			return nil, err
		}
		key, err := appraise.ParseKey(content)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Pinned, err)
		}
		return key, nil
	case f.Pinned == "" && f.Certificate != "" && f.CAs != "":
		chain, err := text.ReadFile(f.Certificate)
		if err != nil {
			return nil, err
		}
		authorities, err := text.ReadFile(f.CAs)
		if err != nil {
			return nil, err
		}
		key, err := appraise.KeyOfCertificate(chain, authorities, time.Now())
		if err != nil {
			return nil, fmt.Errorf("%s, %s: %w", f.Certificate, f.CAs, err)
		}
		return key, nil
	}
	return nil, errors.New("want --ak, or --ak-certificate and --ca")
}

// ExpectImage returns want for a node that runs an image. If the node was upgraded in place, installedWith is its first
// image, whose boot loader it still has. Otherwise it is nil.
func ExpectImage(want appraise.Expectation, image measure.Statement, installedWith *measure.Statement) (appraise.Expectation, error) {
	want.Measurements = &image
	want.Signers = appraise.Signers(image)
	if installedWith == nil {
		return want, nil
	}
	upgraded, err := image.UpgradedFrom(*installedWith)
	want.Measurements = &upgraded
	want.Signers = append(want.Signers, appraise.Signers(*installedWith)...)
	return want, err
}

// Verify checks a document against each image of the policy, with each boot loader that a node may have kept. It returns
// the result with the fewest failed checks. Without images, it checks want as it is.
func (p Policy) Verify(d *attest.Document, want appraise.Expectation) (*appraise.Result, error) {
	if len(p.Images) == 0 {
		return appraise.Verify(d, want)
	}
	loaders := []*measure.Statement{nil}
	for _, first := range slices.Concat(p.Images, p.Earlier) {
		loaders = append(loaders, &first)
	}
	var results []*appraise.Result
	for _, image := range p.Images {
		for _, first := range loaders {
			candidate, err := ExpectImage(want, image, first)
			if err != nil {
				continue // No upgrade in place leads from that image to this one.
			}
			result, err := appraise.Verify(d, candidate)
			if err != nil {
				return nil, err
			}
			results = append(results, result)
		}
	}
	return slices.MinFunc(results, func(a, b *appraise.Result) int { return failedChecks(a) - failedChecks(b) }), nil
}

func failedChecks(r *appraise.Result) int {
	failed := 0
	for _, c := range r.Checks {
		if !c.Pass {
			failed++
		}
	}
	return failed
}
