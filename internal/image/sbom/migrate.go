package sbom

import (
	"fmt"
	"strings"

	"github.com/package-url/packageurl-go"

	"github.com/strongroom/strongroom/internal/catalogue/distribution"
)

// currentDistro translates the qualifier distro of releases up to 0.2.0, which was a code name such as "trixie".
func currentDistro(vendor, distro string) string {
	for _, d := range distribution.All() {
		if d.ID == vendor+"/"+distro {
			r := releaseOf(d)
			return r.id + "-" + r.version
		}
	}
	return distro
}

// addOwnModules adds the main module of each program, which those releases did not list. modules are by package URL.
func addOwnModules(modules map[string]Module, components []Component) error {
	for _, c := range components {
		if _, isListed := modules[c.PURL]; isListed || c.path == "" || c.PURL == "" {
			continue
		}
		url, err := packageurl.FromString(c.PURL)
		if err != nil {
			return fmt.Errorf("the component %s of the SBOM: %w", c.Name, err)
		}
		modules[c.PURL] = Module{strings.TrimPrefix(url.Namespace+"/"+url.Name, "/"), c.Version}
	}
	return nil
}
