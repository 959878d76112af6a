package distribution

// The layouts of a node, as baselines and reports store them.
const (
	// Immutable is an image that Strongroom built: dm-verity, a unified kernel image, no package manager. Its stored
	// value is older than its name, and cannot change because it is a part of every baseline's digest.
	Immutable = "sealed"
	// Installed is a machine that was hardened after another installer or builder made it. Its boot loader, initrd and
	// packages come from the distribution.
	Installed = "installed"
)

// immutableName is what people call the layout Immutable, since "sealed" describes a server that awaits its keys.
const immutableName = "immutable"

// Layouts lists the stored values of the layouts, the default first.
var Layouts = []string{Immutable, Installed}

// StoredLayout returns the stored value of a layout that a user gave in either spelling. It returns other words
// unchanged.
func StoredLayout(word string) string {
	if word == immutableName {
		return Immutable
	}
	return word
}

// LayoutName returns the name of a layout for messages and pages.
func LayoutName(layout string) string {
	if layout == Immutable {
		return immutableName
	}
	return layout
}

// LayoutNames lists the names of all layouts, the default first.
func LayoutNames() []string {
	names := make([]string, len(Layouts))
	for i, layout := range Layouts {
		names[i] = LayoutName(layout)
	}
	return names
}
