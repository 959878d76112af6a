package sbom

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/package-url/packageurl-go"

	"github.com/strongroom/strongroom/internal/catalogue/distribution"
)

// Inventory returns the software in the image. It leaves out the licences.
func (s Summary) Inventory() (Inventory, error) {
	if !s.ours {
		return Inventory{}, errors.New("imagebuild did not write this SBOM")
	}
	b := Inventory{Name: s.Name, Version: s.Version}
	var err error
	if b.Created, err = time.Parse(time.RFC3339, s.Created); err != nil {
		return b, fmt.Errorf("the time of the SBOM: %w", err)
	}
	// A package URL has the path of a module in lower case, but databases do not.
	modules := map[string]Module{}
	for _, c := range s.Components {
		if c.path == "" && strings.HasPrefix(c.PURL, "pkg:golang/") {
			modules[c.PURL] = Module{c.Name, c.Version}
		}
	}
	if err := addOwnModules(modules, s.Components); err != nil {
		return b, err
	}
	for _, c := range s.Components {
		switch {
		case c.path != "":
			err = b.addProgram(c, s.linked[c.path], modules)
		case strings.HasPrefix(c.PURL, "pkg:deb/") && !c.Removed:
			err = b.addPackage(c)
		}
		if err != nil {
			return b, fmt.Errorf("the component %s of the SBOM: %w", c.Name, err)
		}
	}
	if len(b.Packages) == 0 {
		return b, errors.New("the SBOM lists no packages")
	}
	b.sort()
	return b, nil
}

func (b *Inventory) addPackage(c Component) error {
	url, err := packageurl.FromString(c.PURL)
	if err != nil {
		return err
	}
	q := url.Qualifiers.Map()
	p := Package{Name: c.Name, Version: c.Version, Architecture: q["arch"], Source: c.Name, SourceVersion: c.Version}
	p.URL = c.PURL
	if q["upstream"] != "" {
		p.Source, p.SourceVersion, _ = strings.Cut(q["upstream"], "@")
	}
	b.Packages = append(b.Packages, p)
	distro := currentDistro(url.Namespace, q["distro"])
	for _, d := range distribution.All() {
		r := releaseOf(d)
		if slices.Contains(d.Layouts, distribution.Immutable) && distro == r.id+"-"+r.version {
			b.Distribution = d.ID
			return nil
		}
	}
	return fmt.Errorf("unsupported distribution %q", q["distro"])
}

func (b *Inventory) addProgram(c Component, linked []string, modules map[string]Module) error {
	p := Program{Path: c.path, SHA256: c.SHA256, Main: modules[c.PURL]}
	p.Committed, _ = time.Parse(time.RFC3339, c.committed) // it is optional
	for _, url := range linked {
		m, ok := modules[url]
		if !ok {
			return fmt.Errorf("its module %q is not listed", url)
		}
		if m != p.Main {
			p.Modules = append(p.Modules, m)
		}
	}
	slices.SortFunc(p.Modules, compareModules)
	b.Programs = append(b.Programs, p)
	return nil
}
