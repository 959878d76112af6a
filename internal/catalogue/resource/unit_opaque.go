package resource

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

var (
	specifier = lazy.Regexp(`%[A-Za-z]`)
	// structuredList and structuredValue are settings that D-Bus shows in a form of its own. Each assignment adds to a list, and replaces a value.
	structuredList = lazy.Regexp(`^(Condition.*|Assert.*|Bind(ReadOnly)?Paths|TemporaryFileSystem|SetCredential(Encrypted)?|ImportCredential|DeviceAllow|CPUAffinity|NUMAMask|` +
		`(Success|RestartPrevent|RestartForce)ExitStatus|LogExtraFields|LogFilterPatterns|IO(Read|Write|Device).*|SocketBind.*|OpenFile|(Mount|Extension)Images|RootImageOptions|StandardInput(Text|Data)|Listen.*)$`)
	structuredValue = lazy.Regexp(`^((Startup)?Allowed(CPUs|MemoryNodes)|RootHash|TimeoutSec)$`)
)

// opaque reports whether systemd shows something else on a node than the value of the unit file: a number for a percentage, the host name for %H,
// a structure for a bind mount. Such a setting is looked up in the files that systemd has loaded.
func opaque(setting, value string) bool {
	return structuredList().MatchString(setting) || structuredValue().MatchString(setting) ||
		isSize(setting) && strings.HasSuffix(value, "%") ||
		strings.HasPrefix(setting, "Standard") && strings.Contains(value, ":") ||
		specifier().MatchString(strings.ReplaceAll(value, "%%", ""))
}

// verifyOpaque checks a setting in the unit file and the drop-ins that systemd names for a unit, which include those below /run.
func verifyOpaque(ctx context.Context, o *observe, h host.Host, name, section, setting, want string) {
	source := "org.freedesktop.systemd1 " + name + " " + setting + " in FragmentPath DropInPaths"
	loaded, err := host.PartOfUnit(ctx, h, name, host.Property{Interface: "Unit", Name: "FragmentPath"}, host.Property{Interface: "Unit", Name: "DropInPaths"})
	if err != nil {
		o.unknown(source, cmp.Or(want, nothing), err)
		return
	}
	if loaded.LoadState != "loaded" {
		o.check(source, want, "unit "+loaded.LoadState, false)
		return
	}
	settings, err := unitfile.ReadSettings(h, strings.Fields(loaded.Properties["FragmentPath"]+" "+loaded.Properties["DropInPaths"]))
	if err != nil {
		o.unknown(source, cmp.Or(want, nothing), err)
		return
	}
	checkInFiles(o, source, unitfile.Unit{Settings: settings}, section, setting, want)
}

// checkInFiles checks a setting in the files of a unit.
func checkInFiles(o *observe, source string, unit unitfile.Unit, section, setting, want string) {
	got, from := loadedValue(unit, section, setting)
	same := sameInFiles(unit, section, setting, want, got)
	if !same && from != "" {
		got = fmt.Sprintf("%s (%s)", cmp.Or(got, "the default"), from)
	}
	o.check(source, want, got, same)
}

// inList reports whether an assignment to a structured list is in effect. An empty one has to be the last.
func inList(u unitfile.Unit, section, setting, want string) bool {
	found := false
	for _, s := range u.Settings {
		switch {
		case s.Section != section:
		case s.Name == setting && (s.Value == want || want == ""):
			found = s.Value == want
		case s.Value == "" && sameList(s.Name, setting):
			found = want == ""
		}
	}
	return found
}

// sameList reports whether two settings add to one list, so that an empty assignment to either clears both.
func sameList(a, b string) bool {
	return a == b || slices.ContainsFunc([]string{"Condition", "Assert", "Listen", "Bind"}, func(prefix string) bool {
		return strings.HasPrefix(a, prefix) && strings.HasPrefix(b, prefix) && structuredList().MatchString(a)
	})
}
