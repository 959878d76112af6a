package resource

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// InterfaceSysctl is a kernel parameter of each network interface. The kernel combines the value of "all" with that of the interface,
// in a different way for each parameter: one of the two is enough for redirects, and the higher one applies for rp_filter. New
// interfaces start with the value of "default". The same value is therefore set for all, default and every interface.
type InterfaceSysctl struct {
	Family string `yaml:"family" json:"family"` // "ipv4" or "ipv6"
	Name   string `yaml:"name" json:"name"`     // the parameter, such as "rp_filter"
	Value  string `yaml:"value" json:"value"`   // the value as /proc/sys shows it
}

var interfaceSysctlName = lazy.Regexp(`^[a-z0-9_]+$`)

func (s *InterfaceSysctl) Key() control.Key {
	return control.Key{Kind: "interface_sysctl", Name: s.Family + "." + s.Name}
}

func (s *InterfaceSysctl) Validate() error {
	var r require
	r.that(s.Family == "ipv4" || s.Family == "ipv6", "family %q is neither ipv4 nor ipv6", s.Family)
	r.that(interfaceSysctlName().MatchString(s.Name), "name %q is not an interface parameter (such as rp_filter)", s.Name)
	r.that(s.Value != "" && s.Value == words(s.Value), "value %q must be as shown in /proc/sys, without extra white space", s.Value)
	return r.err()
}

func (s *InterfaceSysctl) dir() string { return "/proc/sys/net/" + s.Family + "/conf" }

func (s *InterfaceSysctl) fragmentName() string {
	return "99-strongroom-net." + s.Family + ".conf.each." + s.Name + ".conf"
}

// always are the entries of conf that are not interfaces.
var always = []string{"all", "default"}

// Render writes a wildcard, which systemd-sysctl applies to existing interfaces and udev to later ones. A wildcard does not apply to
// entries that any file sets by name. systemd's 50-default.conf (on Debian 13 in linux-sysctl-defaults) sets all and default, so these
// are set by name too. With the dash, errors are ignored if the kernel does not support the family.
func (s *InterfaceSysctl) Render(control.Profile) ([]overlay.Fragment, error) {
	var lines strings.Builder
	for _, element := range append(slices.Clone(always), "*") {
		fmt.Fprintf(&lines, "-net.%s.conf.%s.%s = %s\n", s.Family, element, s.Name, s.Value)
	}
	return []overlay.Fragment{overlay.File(path.Join(sysctlFragments, s.fragmentName()), lines.String())}, nil
}

func (s *InterfaceSysctl) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	disk := onDisk(s.Key())
	s.verifyOverrides(disk, h)
	if !stage.Runs() {
		return disk.out
	}
	live := effective(s.Key())
	s.verifyInterfaces(live, h)
	return append(disk.out, live.out...)
}

func (s *InterfaceSysctl) verifyInterfaces(o *observe, h host.Host) {
	source, want := path.Join(s.dir(), "*", s.Name), s.Value+" for all interfaces"
	names, err := h.ReadDir(s.dir())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		o.check(source, want, s.Family+" not supported by this kernel", true)
		return
	case err != nil:
		o.unknown(source, want, err)
		return
	}
	var others []string
	for _, n := range names {
		at := path.Join(s.dir(), n, s.Name)
		content, err := h.ReadFile(at)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			others = append(others, n+": absent")
		case err != nil:
			o.unknown(at, s.Value, err)
		default:
			if got := words(string(content)); got != s.Value {
				others = append(others, n+": "+got)
			}
		}
	}
	for _, needed := range always {
		if !slices.Contains(names, needed) {
			others = append(others, needed+": absent")
		}
	}
	got := want
	if len(others) > 0 {
		got = strings.Join(others, ", ")
	}
	o.check(source, want, got, len(others) == 0)
}

// verifyOverrides looks for settings that override the wildcard: an interface set by name in any file, and a wildcard in a later file.
// all and default, which are set by name, can be overridden only by a later file.
func (s *InterfaceSysctl) verifyOverrides(o *observe, h host.Host) {
	files := host.Derive(h, "sysctl.d", listSysctlFiles)
	if files.err != nil {
		o.unknown(files.unreadable, "readable", files.err)
		return
	}
	ours := s.fragmentName()
	for _, f := range files.list {
		if f.name == ours {
			f.checkName(o)
			continue
		}
		settings, err := f.settings()
		if err != nil {
			o.unknown(f.path, "readable", err)
			continue
		}
		for _, setting := range settings {
			element, ok := s.element(setting.path)
			overridden := f.name < ours && (strings.ContainsAny(element, "*?[") || slices.Contains(always, element))
			if !ok || setting.value == s.Value || overridden {
				continue
			}
			o.check(f.path, s.Key().Name+" = "+s.Value, setting.path+" = "+setting.value, false)
		}
	}
}

// element returns the interface of a setting, if the setting is for this parameter.
func (s *InterfaceSysctl) element(parameter string) (string, bool) {
	rest, ok := strings.CutPrefix(parameter, "net/"+s.Family+"/conf/")
	if !ok {
		return "", false
	}
	element, name, ok := strings.Cut(rest, "/")
	matched, err := path.Match(name, s.Name) // the name can contain wildcards too
	return element, ok && (err != nil || matched)
}
