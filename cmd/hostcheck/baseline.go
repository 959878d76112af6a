package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// loadBaseline reads the host's baseline and verifies its signature. With a path it reads that file of this machine instead, which needs none.
func loadBaseline(h host.Host, path string) (*baseline.Baseline, string, error) {
	if path != "" {
		file, err := os.Open(path)
		if err != nil {
			return nil, "", hints.With(fmt.Errorf("cannot open baseline: %w", err), readableHint)
		}
		defer file.Close()
		b, digest, err := baseline.Decode(file)
		if err != nil {
			return nil, "", fmt.Errorf("%s: %w", path, err)
		}
		return b, digest, nil
	}
	content, err := h.ReadFile(baseline.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, "", hints.With(fmt.Errorf("cannot read baseline: %w", errNoBaseline),
			"this is not a Strongroom image; install a baseline at that path (see imagebuild help host-baseline), or name one, "+
				"as in hostcheck verify --baseline FILE")
	}
	if err != nil {
		return nil, "", hints.With(fmt.Errorf("cannot read baseline: %w", err), readableHint)
	}
	if err := checkSignature(h, content); err != nil {
		return nil, "", err
	}
	return decodeBaseline(content)
}

const readableHint = "name a readable baseline, as in hostcheck verify --baseline FILE"

type decodedBaseline struct {
	content  []byte
	baseline *baseline.Baseline
	digest   string
}

// lastDecoded spares the agent the decoding of the same bytes at every verification.
var lastDecoded atomic.Pointer[decodedBaseline]

// decodeBaseline returns a baseline that its callers share, and must not change.
func decodeBaseline(content []byte) (*baseline.Baseline, string, error) {
	if last := lastDecoded.Load(); last != nil && bytes.Equal(last.content, content) {
		return last.baseline, last.digest, nil
	}
	b, digest, err := baseline.DecodeBytes(content)
	if err != nil {
		return nil, "", fmt.Errorf("%s: %w", baseline.Path, err)
	}
	lastDecoded.Store(&decodedBaseline{content, b, digest})
	return b, digest, nil
}

// checkSignature verifies the baseline with the public key of the image, before it is parsed. An image that was baked without a key
// has neither key nor signature; one without the other is a forgery. In recordings of older programs both are missing.
func checkSignature(h host.Host, content []byte) error {
	var files [2][]byte
	var absent [2]bool
	for i, path := range []string{baseline.SignaturePath, baseline.KeyPath} {
		var err error
		files[i], err = h.ReadFile(path)
		absent[i] = errors.Is(err, fs.ErrNotExist) || errors.Is(err, host.ErrNotRecorded)
		if err != nil && !absent[i] {
			return hints.With(fmt.Errorf("cannot verify the baseline: %w", err), "the gate stays closed until the baseline can be verified")
		}
	}
	if absent[0] && absent[1] {
		return nil
	}
	const hint = "replace the node: its baseline cannot be trusted"
	for i, path := range []string{baseline.SignaturePath, baseline.KeyPath} {
		if absent[i] {
			return hints.With(fmt.Errorf("%w: %s is missing", baseline.ErrForged, path), hint)
		}
	}
	_, err := baseline.VerifySignature(content, files[0], files[1])
	if errors.Is(err, baseline.ErrForged) {
		return hints.With(err, hint)
	}
	return err
}

// exitOf is the exit code for a baseline that cannot be used: a forged one is a failure, one that cannot be read is unknown. Either keeps
// the gate closed.
func exitOf(err error) int {
	if errors.Is(err, baseline.ErrForged) {
		return exitFail
	}
	return exitUnknown
}
