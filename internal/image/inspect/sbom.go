package inspect

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/image/sbom"
)

// SBOM is one software bill of materials in the root.
type SBOM struct {
	Path       string `json:"path"`
	Format     string `json:"format"`
	ID         string `json:"id"`
	Components int    `json:"components"`
}

// sboms reads the SBOMs in the root, and compares them with each other and with the image.
func (in *inspector) sboms() {
	var first []string // components of the first one, by what identifies them everywhere
	for _, name := range []string{sbom.CycloneDXName, sbom.SPDXName} {
		full := path.Join(sbom.Dir, name)
		text, err := in.readFile(strings.TrimPrefix(full, "/"))
		if errors.Is(err, fs.ErrNotExist) {
			in.add("sbom", Absent, in.root.name, "no %s", full)
			continue
		}
		var s sbom.Summary
		if err == nil {
			s, err = sbom.Read(text)
		}
		if err != nil {
			in.add("sbom", Fail, in.root.name, "%s: %w", full, err)
			continue
		}
		in.Root.SBOMs = append(in.Root.SBOMs, SBOM{full, s.Format, s.ID, len(s.Components)})
		var ids []string
		var packages []Package
		for _, c := range s.Components {
			ids = append(ids, c.Name+" "+c.Version)
			if strings.HasPrefix(c.PURL, "pkg:deb/") && !c.Removed {
				packages = append(packages, Package{c.Name, c.Version})
			}
		}
		slices.Sort(ids)
		switch {
		case s.Name != in.Root.ImageID || s.Version != in.Root.Version:
			in.add("sbom", Fail, in.root.name, "%s describes %s %s, but the image is %s %s", full, s.Name, s.Version, in.Root.ImageID, in.Root.Version)
		case first != nil && !slices.Equal(first, ids):
			in.add("sbom", Fail, in.root.name, "%s and %s list different components", full, in.Root.SBOMs[0].Path)
		default:
			in.add("sbom", Pass, in.root.name, "%s: %s, %d components", full, s.Format, len(s.Components))
		}
		if first == nil {
			first = ids
		}
		if in.Root.PackagesBy == "" {
			in.Root.Packages, in.Root.PackagesBy = packages, full
		}
	}
}
