package bake

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/attestation"
)

// ExtendPolicy returns a policy that also trusts the images of a directory, and the CAs of its TPMs.
func ExtendPolicy(p attestation.Policy, dir clusterdir.Directory) (attestation.Policy, error) {
	current, earlier, err := Measurements(dir)
	if err != nil {
		return attestation.Policy{}, err
	}
	p.Images = slices.Concat(p.Images, current)
	p.Earlier = slices.Concat(p.Earlier, earlier)
	cas := dir.Path(attestation.CADir)
	if _, err := os.Lstat(cas); errors.Is(err, fs.ErrNotExist) {
		return p, nil
	}
	err = p.AddCAs(cas)
	return p, err
}
