package resource

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
)

// PKCS11Library is the library through which a service uses a hardware security module. The library and its files must
// exist, the service must be able to read them, and only root may change them. Their paths must contain no symbolic
// link, because AppArmor judges the path that a link leads to. Devices are given to the service by a drop-in and a udev
// rule.
type PKCS11Library struct {
	Unit    string   `yaml:"unit" json:"unit"`                 // the name of the service
	Group   string   `yaml:"group" json:"group"`               // the group of the service, which gets the devices
	Path    string   `yaml:"path" json:"path"`                 // the absolute path of the library
	Files   []string `yaml:"files" json:"files,omitempty"`     // further files and directories that the library reads
	Devices []string `yaml:"devices" json:"devices,omitempty"` // devices below /dev, and sockets elsewhere
	// DropIn is the name of the drop-in for the devices. The default is "pkcs11-devices".
	DropIn string `yaml:"drop_in" json:"drop_in,omitempty"`
}

func (l *PKCS11Library) Key() control.Key { return control.Key{Kind: "pkcs11_library", Name: l.Unit} }

// DropInName returns DropIn, or its default.
func (l *PKCS11Library) DropInName() string { return cmp.Or(l.DropIn, "pkcs11-devices") }

// paths returns the library and its files. The catalogue is also validated with a library that is not set.
func (l *PKCS11Library) paths() []string { return append(strings.Fields(l.Path), l.Files...) }

func (l *PKCS11Library) Validate() error {
	var r require
	r.that(strings.HasSuffix(l.Unit, ".service"), "unit %q is not a service", l.Unit)
	r.that(l.Group != "*" && accountName().MatchString(l.Group), "group %q is not the name of a group", l.Group)
	r.that(slugName().MatchString(l.DropInName()), "drop_in %q is not a slug", l.DropIn)
	r.that(l.Path != "" || len(l.Files)+len(l.Devices) == 0, "files and devices have no effect without a library")
	for _, name := range slices.Concat(l.paths(), l.Devices) {
		err := plugins.CheckPath(name)
		r.that(err == nil, "%v", err)
	}
	return r.err()
}

func (l *PKCS11Library) Render(control.Profile) ([]overlay.Fragment, error) {
	var unit, rules strings.Builder
	for _, device := range l.Devices {
		if strings.HasPrefix(device, "/dev/") {
			// With "-", a node that uses another seal also starts without the device.
			fmt.Fprintf(&unit, "BindPaths=-%s\nDeviceAllow=%s rw\n", device, device)
			fmt.Fprintf(&rules, "ENV{DEVNAME}==\"%s\", GROUP=\"%s\", MODE=\"0660\"\n", device, l.Group)
		}
	}
	if unit.Len() == 0 {
		return nil, nil
	}
	return []overlay.Fragment{
		overlay.File("/usr/lib/systemd/system/"+l.Unit+".d/50-"+l.DropInName()+".conf", "[Service]\n"+unit.String()),
		overlay.File("/usr/lib/udev/rules.d/99-strongroom-pkcs11-"+l.Group+".rules", rules.String()),
	}, nil
}

func (l *PKCS11Library) Verify(_ context.Context, h host.Host, _ control.Stage) []control.Observation {
	o := onDisk(l.Key())
	for _, name := range l.paths() {
		const want = "no symbolic link, writable only by root, readable by the service"
		if fault, err := l.fault(h, name); err != nil {
			o.missing(name, want, err)
		} else {
			o.none(name, want, fault)
		}
	}
	return o.out
}

// fault describes the first element of a path that would keep the service from the file, or lets another account
// replace it.
func (l *PKCS11Library) fault(h host.Host, name string) (string, error) {
	at := "/"
	for _, element := range pathElements(name) {
		at = path.Join(at, element)
		info, err := h.Lstat(at)
		if err != nil {
			return "", err
		}
		if info.Mode&fs.ModeSymlink != 0 {
			target := info.Target
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(at), target)
			}
			return fmt.Sprintf("%s is a link: name %s instead", at, path.Join(target, name[len(at):])), nil
		}
		needed := fs.FileMode(0o4)
		if at != name {
			needed = 0o1
		}
		usable := info.Mode&needed != 0
		if !usable && info.Mode&(needed<<3) != 0 {
			_, gid, err := accountIDs(h, l.Group)
			if err != nil {
				return "", err
			}
			usable = uint64(info.GID) == gid
		}
		if !usable || !onlyRootWrites(info) || at == l.Path && !info.Mode.IsRegular() {
			return at + " is " + describe(info.Mode, int(info.UID), int(info.GID)), nil
		}
	}
	return "", nil
}
