package download

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"regexp"
	"runtime"
	"strings"

	"github.com/hashicorp/go-version"
)

// vendor describes how a vendor publishes releases, and the keys that sign them.
type vendor struct {
	product      string
	base         string                                                  // URL of the releases
	index        string                                                  // URL of the list of versions; for a mirror, it is index.json below its base
	versions     func(index []byte) ([]string, error)                    // parses the index
	files        func(v *version.Version, s, architecture string) layout // s is the version as spelled by the vendor
	program      string                                                  // name in the archive
	key          []byte                                                  // armored public key
	fingerprints []string                                                // of primary keys, upper-case hex
}

// layout has the file names of a version, relative to the vendor's base.
type layout struct {
	directory string
	sums      string
	// signatures returns names for the detached signature of sums; the first one that exists is used.
	signatures func(fingerprints []string) []string
	archives   []string // possible names; the one in the signed sums is used
}

// The vendors' public keys. hashicorp.asc is the one in github.com/hashicorp/hc-install v0.10.0 (expires 2030-03-01);
// openbao.asc is website/public/assets/openbao-gpg-pub-20240618.asc in github.com/openbao/openbao at v2.6.2 (2054-06-11).
var (
	//go:embed keys/hashicorp.asc
	keyHashiCorp []byte
	//go:embed keys/openbao.asc
	keyOpenBao []byte
)

// vendors by product.
var vendors = map[string]vendor{
	"vault": hashicorp("vault", "linux"),
	// https://github.com/openbao/openbao/releases/download/v2.6.2/: a single checksums.txt since 2.6.0, before that one for each operating system, with the
	// signature in .gpgsig. Old archives are called bao_…_Linux_x86_64.
	"openbao": {
		product: "openbao", program: "bao",
		base: "https://github.com/openbao/openbao/releases/download", index: "https://api.github.com/repos/openbao/openbao/releases?per_page=100", versions: githubIndex,
		key: keyOpenBao, fingerprints: []string{"66D15FDD87287219C8E15478D200CD702853E6D0"},
		files: func(v *version.Version, s, architecture string) layout {
			sums := "checksums.txt"
			if v.Core().LessThan(oneChecksumsFile) {
				sums = "checksums-linux.txt"
			}
			return layout{
				directory: "v" + s, sums: sums, signatures: func([]string) []string { return []string{sums + ".gpgsig"} },
				archives: []string{"openbao_" + s + "_linux_" + architecture + ".tar.gz", "bao_" + s + "_Linux_" + architectures[architecture] + ".tar.gz"},
			}
		},
	},
}

// hashicorp describes a directory such as https://releases.hashicorp.com/vault/2.0.4/. It contains vault_2.0.4_SHA256SUMS,
// and its signature with the end of the key's fingerprint in the name.
func hashicorp(product, system string) vendor {
	base := "https://releases.hashicorp.com/" + product
	program := product
	if system == "windows" {
		program += ".exe"
	}
	return vendor{
		product: product, program: program, base: base, index: base + "/index.json", versions: hashicorpIndex,
		key: keyHashiCorp, fingerprints: []string{"C874011F0AB405110D02105534365D9472D7468F"},
		files: func(_ *version.Version, s, architecture string) layout {
			prefix := product + "_" + s + "_"
			sums := prefix + "SHA256SUMS"
			return layout{
				directory: s, sums: sums, archives: []string{prefix + system + "_" + architecture + ".zip"},
				signatures: func(fingerprints []string) (names []string) {
					for _, f := range fingerprints {
						names = append(names, sums+"."+f[len(f)-8:]+".sig")
					}
					return append(names, sums+".sig")
				},
			}
		},
	}
}

// tools run on this computer.
var tools = map[string]vendor{"packer": hashicorp("packer", runtime.GOOS), "terraform": hashicorp("terraform", runtime.GOOS)}

var oneChecksumsFile = version.Must(version.NewVersion("2.6.0"))

// architectures are those of the programs, by Go's name, with the name in OpenBao's old archives.
var architectures = map[string]string{"amd64": "x86_64", "arm64": "arm64"}

// Products lists the supported products.
func Products() []string { return []string{"vault", "openbao"} }

// hashicorpIndex reads index.json of releases.hashicorp.com: {"versions": {"2.0.4": {…}}}.
func hashicorpIndex(text []byte) ([]string, error) {
	var index struct {
		Versions map[string]json.RawMessage `json:"versions"`
	}
	if err := json.Unmarshal(text, &index); err != nil {
		return nil, err
	}
	var list []string
	for v := range index.Versions {
		list = append(list, v)
	}
	return list, nil
}

// githubIndex reads a list of releases from GitHub's API: [{"tag_name": "v2.6.2", "draft": false, "prerelease": false}].
func githubIndex(text []byte) ([]string, error) {
	var index []struct {
		Tag        string `json:"tag_name"`
		Draft      bool   `json:"draft"`
		Prerelease bool   `json:"prerelease"`
	}
	if err := json.Unmarshal(text, &index); err != nil {
		return nil, err
	}
	var list []string
	for _, r := range index {
		// The repository tags its Go modules too: api/v2.6.2.
		if v, ok := strings.CutPrefix(r.Tag, "v"); ok && !r.Draft && !r.Prerelease {
			list = append(list, v)
		}
	}
	return list, nil
}

// exactVersion has no characters that are special in a URL or a path.
var exactVersion = regexp.MustCompile(`^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$`)

// wanted is an exact version, or a constraint of which the newest match is used.
type wanted struct {
	exact      string
	constraint version.Constraints
	edition    string // such as "ent"; empty for the community's
}

// IsExact reports whether a text names one version, and is no constraint.
func IsExact(text string) bool {
	w, err := parseWanted(text)
	return err == nil && w.exact != ""
}

func parseWanted(text string) (wanted, error) {
	if s := strings.TrimPrefix(strings.TrimSpace(text), "v"); exactVersion.MatchString(s) {
		if _, err := version.NewVersion(s); err != nil {
			return wanted{}, fmt.Errorf("version: %q: %w", text, err)
		}
		return wanted{exact: s}, nil
	}
	if !strings.ContainsAny(text, "<>=!~") {
		return wanted{}, fmt.Errorf("version: %q is not a version like \"2.0.4\" or a constraint like \"~> 2.0\"", text)
	}
	c, err := version.NewConstraint(text)
	if err != nil {
		return wanted{}, fmt.Errorf("version: %q is not a constraint like \"~> 2.0\": %w", text, err)
	}
	return wanted{constraint: c}, nil
}

// newest returns the newest version that matches the constraint. It ignores prereleases and other editions, which have a suffix such as +ent.
func (w wanted) newest(list []string) (string, bool) {
	var best *version.Version
	name := ""
	for _, s := range list {
		if !exactVersion.MatchString(s) {
			continue
		}
		v, err := version.NewVersion(s)
		if err != nil || v.Prerelease() != "" || v.Metadata() != w.edition || !w.constraint.Check(v) {
			continue
		}
		if best == nil || v.GreaterThan(best) {
			best, name = v, s
		}
	}
	return name, best != nil
}
