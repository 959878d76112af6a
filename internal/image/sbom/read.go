package sbom

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	cdx "github.com/CycloneDX/cyclonedx-go"
	spdxjson "github.com/spdx/tools-golang/json"
	"github.com/spdx/tools-golang/spdx"
	"github.com/spdx/tools-golang/spdx/v2/common"
	"github.com/spdx/tools-golang/spdxlib"
)

// Summary has the content of an SBOM, independent of its format.
type Summary struct {
	Format     string      `json:"format"` // "SPDX-2.3", "CycloneDX 1.6"
	ID         string      `json:"id"`     // namespace or serial number
	Name       string      `json:"name"`   // of the described software
	Version    string      `json:"version,omitempty"`
	Created    string      `json:"created"` // RFC 3339
	Components []Component `json:"components"`

	ours   bool                // imagebuild wrote it
	linked map[string][]string // the package URLs of a program's modules, by its path
}

// Component is one entry of an SBOM.
type Component struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
	PURL    string `json:"purl,omitempty"`
	License string `json:"license,omitempty"` // SPDX expression; "" if unknown
	SHA256  string `json:"sha256,omitempty"`
	// Removed marks a package that only the bake used. A bake no longer lists such packages.
	Removed bool `json:"removed,omitempty"`

	path, committed string // of a program
}

// Read reads an SBOM in either format.
func Read(text []byte) (Summary, error) {
	var head struct {
		SPDX string `json:"spdxVersion"`
		CDX  string `json:"bomFormat"`
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return Summary{}, fmt.Errorf("cannot read the SBOM: %w", err)
	}
	read := readSPDX
	switch {
	case head.CDX == cdx.BOMFormat:
		read = readCycloneDX
	case !strings.HasPrefix(head.SPDX, "SPDX-2."):
		return Summary{}, errors.New("cannot read the SBOM: unsupported format, want SPDX 2 or CycloneDX")
	}
	s, err := read(text)
	if err != nil {
		return Summary{}, fmt.Errorf("cannot read the SBOM: %w", err)
	}
	slices.SortFunc(s.Components, func(a, b Component) int {
		return strings.Compare(a.PURL+"\x00"+a.Name+"\x00"+a.Version+a.path, b.PURL+"\x00"+b.Name+"\x00"+b.Version+b.path)
	})
	return s, nil
}

func readSPDX(text []byte) (s Summary, err error) {
	defer func() { // the library dereferences pointers that are nil for missing fields
		if p := recover(); p != nil {
			err = fmt.Errorf("missing field: %v", p)
		}
	}()
	doc, err := spdxjson.Read(bytes.NewReader(text))
	if err != nil {
		return Summary{}, err
	}
	if err := spdxlib.ValidateDocument(doc); err != nil {
		return Summary{}, err
	}
	described, err := spdxlib.GetDescribedPackageIDs(doc)
	if err != nil {
		return Summary{}, err
	}
	s = Summary{Format: doc.SPDXVersion, ID: doc.DocumentNamespace, Name: doc.DocumentName, Created: doc.CreationInfo.Created}
	s.ours = slices.ContainsFunc(doc.CreationInfo.Creators, func(c common.Creator) bool { return c.Creator == creator })
	components := map[common.ElementID]Component{}
	for _, p := range doc.Packages {
		if slices.Contains(described, p.PackageSPDXIdentifier) {
			s.Name, s.Version = p.PackageName, p.PackageVersion
			continue
		}
		components[p.PackageSPDXIdentifier] = componentOfSPDX(p)
	}
	s.linked = map[string][]string{}
	for _, r := range doc.Relationships {
		switch c, listed := components[r.RefA.ElementRefID]; {
		case listed && r.Relationship == "BUILD_TOOL_OF":
			c.Removed = true
			components[r.RefA.ElementRefID] = c
		case c.path != "" && r.Relationship == "CONTAINS":
			s.linked[c.path] = append(s.linked[c.path], components[r.RefB.ElementRefID].PURL)
		}
	}
	s.Components = slices.Collect(maps.Values(components))
	return s, nil
}

func componentOfSPDX(p *spdx.Package) Component {
	c := Component{Name: p.PackageName, Version: p.PackageVersion, path: p.PackageFileName}
	if at, ok := strings.CutPrefix(p.PackageSourceInfo, committedPrefix); ok {
		c.committed = at
	}
	if p.PackageLicenseDeclared != noAssertion {
		c.License = p.PackageLicenseDeclared
	}
	for _, r := range p.PackageExternalReferences {
		if r != nil && r.RefType == "purl" {
			c.PURL = r.Locator
		}
	}
	for _, sum := range p.PackageChecksums {
		if sum.Algorithm == "SHA256" {
			c.SHA256 = sum.Value
		}
	}
	return c
}

func readCycloneDX(text []byte) (Summary, error) {
	var bom cdx.BOM
	if err := cdx.NewBOMDecoder(bytes.NewReader(text), cdx.BOMFileFormatJSON).Decode(&bom); err != nil {
		return Summary{}, err
	}
	s := Summary{Format: cdx.BOMFormat + " " + bom.SpecVersion.String(), ID: bom.SerialNumber}
	if m := bom.Metadata; m != nil {
		s.Created = m.Timestamp
		if m.Tools != nil {
			s.ours = slices.ContainsFunc(list(m.Tools.Components), func(c cdx.Component) bool { return c.Name == creator })
		}
		if m.Component != nil {
			s.Name, s.Version = m.Component.Name, m.Component.Version
		}
	}
	depends := map[string][]string{}
	for _, d := range list(bom.Dependencies) {
		depends[d.Ref] = list(d.Dependencies)
	}
	s.linked = map[string][]string{}
	for _, from := range list(bom.Components) {
		c := Component{Name: from.Name, Version: from.Version, PURL: from.PackageURL, Removed: from.Scope == cdx.ScopeExcluded}
		if from.Licenses != nil && len(*from.Licenses) == 1 {
			c.License = (*from.Licenses)[0].Expression
		}
		for _, h := range list(from.Hashes) {
			if h.Algorithm == cdx.HashAlgoSHA256 {
				c.SHA256 = h.Value
			}
		}
		for _, p := range list(from.Properties) {
			switch p.Name {
			case pathProperty:
				c.path, s.linked[p.Value] = p.Value, depends[from.BOMRef] // a module's reference is its package URL
			case committedProperty:
				c.committed = p.Value
			}
		}
		s.Components = append(s.Components, c)
	}
	return s, nil
}

// list returns an optional list of CycloneDX.
func list[T any](optional *[]T) []T {
	if optional == nil {
		return nil
	}
	return *optional
}
