// Package baketest lets tests bake without Debian's archive.
package baketest

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/lock"
)

// Lock returns a lock with made-up packages that fits a template with the given profile and packages. up adds the
// programs, and does not ask the archive.
func Lock(profile string, packages ...string) lock.File {
	spec := image.Spec{
		Distribution: "debian/trixie", Architecture: image.AMD64, Hardware: strings.HasSuffix(profile, "/metal"), Packages: packages,
	}
	f := lock.File{
		Distribution: spec.Distribution, Architecture: spec.Architecture, Requested: image.RequestedBy(spec),
		Snapshot: "20260101T000000Z", Epoch: 1767225600,
	}
	for _, name := range slices.Concat(f.Requested.Builder, packages) {
		f.Packages = append(f.Packages, lock.Package{
			Name: name, Version: "1.0-1", Architecture: spec.Architecture, SHA256: digest.Bytes([]byte(name)), Size: 1,
			Archive: "debian", Path: "pool/main/" + name + "_1.0-1_amd64.deb",
		})
	}
	return f
}
