// Package distribution describes the supported distributions: names of packages and units, paths of files, and the units and accounts of an
// unhardened machine. The catalogue and the provisioner use the same table.
package distribution

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Family is a group of distributions with the same package names and tools.
type Family string

// Families.
const (
	Debian Family = "debian" // Debian and Ubuntu: apt, AppArmor, update-grub
	RHEL   Family = "rhel"   // RHEL, Rocky Linux, AlmaLinux, Oracle Linux, Amazon Linux: dnf, SELinux, grubby
)

// Families lists the families.
var Families = []string{string(Debian), string(RHEL)}

// Distribution is one release of one distribution.
type Distribution struct {
	ID      string // "debian/trixie", as in a profile
	Name    string // display name
	Family  Family
	Layouts []string // supported layouts

	// In os-release(5) ID is one of ReleaseIDs, and VERSION_ID is Version, or starts with it and a dot.
	ReleaseIDs []string
	Version    string

	Packages Packages
	Boot     Boot
	System   System
	Tenants  Tenants
	// Defaults replace the catalogue's defaults of parameters, which are Debian's.
	Defaults map[string]string
}

// Packages lists the packages to install and remove in the installed layout.
type Packages struct {
	// Needed are installed before the overlay, because controls require them.
	Needed []string
	// Compilers are needed to harden the machine. They can remain installed, because they start no services.
	Compilers []string
	// Forbidden are removed if they are installed, because they contain a program or service that a control forbids.
	Forbidden []string
	// Session is needed for the builder's own connection, and removed at the shutdown that ends the build.
	Session []string
}

// Boot describes how to change the kernel command line: see docs/existing/harden.md.
type Boot struct {
	// DropIn is a file in the overlay that Command reads. If it is empty, the arguments are passed to Command itself.
	DropIn string
	// Command configures the boot loader to pass the arguments in /usr/lib/strongroom/cmdline.d. It runs after the overlay was unpacked.
	// ${ARGUMENTS} is replaced by all arguments, separated by spaces.
	Command []string
}

// System contains unit names and paths that controls need.
type System struct {
	ChronyUnit   string
	ChronyConfig string
	ChronyDrift  string
	// ShadowMode and ShadowGroup are the distribution's mode and group for /etc/shadow and /etc/gshadow.
	ShadowMode  string
	ShadowGroup string
	// Network is the network manager: "systemd-networkd" or "NetworkManager".
	Network string
}

// Tenants are the units, accounts and groups of an unhardened machine that the catalogue allows.
type Tenants struct {
	Units    []string // templates allow all instances
	Accounts []string
	Groups   []string // groups that may have additional members, which does not make them root
}

// table is filled by [All], so that the linker can omit it from hostcheck, which does not use it.
var table struct {
	once sync.Once
	all  []Distribution
}

// All lists the distributions, the default of each layout first. Callers must not change them.
func All() []Distribution {
	table.once.Do(func() {
		table.all = []Distribution{trixie(), bookworm(), resolute(), noble(), rhel10(), rhel9(), amazon2023()}
	})
	return table.all
}

// IDs lists the distributions that a layout supports.
func IDs(layout string) []string {
	var out []string
	for _, d := range All() {
		if slices.Contains(d.Layouts, StoredLayout(layout)) {
			out = append(out, d.ID)
		}
	}
	return out
}

// UnknownError is a layout or a distribution that does not exist.
type UnknownError struct {
	Kind string // "layout" or "distribution"
	Err  error
}

func (e *UnknownError) Error() string { return e.Kind + " " + e.Err.Error() }

// Find returns a distribution. It returns an error if the layout does not support it.
func Find(layout, id string) (Distribution, error) {
	layout = StoredLayout(layout)
	if !slices.Contains(Layouts, layout) {
		return Distribution{}, &UnknownError{"layout", fmt.Errorf("%q is not one of %s", layout, strings.Join(LayoutNames(), ", "))}
	}
	known := func() string { return strings.Join(IDs(layout), ", ") }
	all := All()
	i := slices.IndexFunc(all, func(d Distribution) bool { return d.ID == id })
	switch {
	case i < 0:
		return Distribution{}, &UnknownError{"distribution", fmt.Errorf("%q is not one of %s", id, known())}
	case !slices.Contains(all[i].Layouts, layout):
		return Distribution{}, hints.With(fmt.Errorf("layout %q does not support distribution %q", LayoutName(layout), id),
			fmt.Sprintf("use one of %s, or layout %q for a machine with %s", known(), LayoutName(all[i].Layouts[0]), all[i].Name))
	}
	return all[i], nil
}

// FamilyOf returns the family of a distribution, or "" if it is not supported.
func FamilyOf(id string) Family {
	for _, d := range All() {
		if d.ID == id {
			return d.Family
		}
	}
	return ""
}

// Variables returns the variables of the catalogue that depend on the distribution, such as ${distribution.chrony_unit}.
func (d Distribution) Variables() map[string]string {
	return map[string]string{
		"distribution.name": d.Name, "distribution.chrony_unit": d.System.ChronyUnit, "distribution.chrony_config": d.System.ChronyConfig,
		"distribution.chrony_drift": d.System.ChronyDrift, "distribution.shadow_mode": d.System.ShadowMode,
		"distribution.shadow_group": d.System.ShadowGroup,
		"distribution.boot_file":    d.Boot.DropIn,
	}
}

// Lists returns the list variables of the catalogue that depend on the distribution. They are empty in the
// immutable layout.
func (d Distribution) Lists(layout string) map[string][]string {
	var tenants Tenants
	if layout == Installed {
		tenants = d.Tenants
	}
	return map[string][]string{"distribution.units": tenants.Units, "distribution.accounts": tenants.Accounts, "distribution.groups": tenants.Groups}
}
