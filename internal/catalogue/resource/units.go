package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

// Units is the complete list of services, sockets, timers, paths, automounts and scopes that may be active on the host, or in any other
// state except inactive. Mounts and swap have kinds of their own. A baseline can contain only one.
type Units struct {
	// Allow lists names of units, and templates ("systemd-fsck@.service"), which allow all instances. Services of the baseline that run once
	// and then are inactive (Type=oneshot) are added.
	Allow []string `yaml:"allow" json:"allow"`
	// AllowFor maps other units to a set of the firewall: each may be active on nodes where the set has elements.
	AllowFor map[string]string `yaml:"allow_for" json:"allow_for,omitempty"`
}

var (
	actorName  = lazy.Regexp(`^[A-Za-z0-9:_.\\@-]+\.(service|socket|timer|path|automount|scope)$`)
	actingUnit = lazy.Regexp(`\.(service|socket|timer|path|automount|scope)$`)
)

func (u *Units) Key() control.Key { return control.Key{Kind: "units", Name: "exact"} }

func (u *Units) Validate() error {
	var r require
	r.that(len(u.Allow) > 0, "allow is empty")
	for _, name := range slices.Concat(u.Allow, slices.Sorted(maps.Keys(u.AllowFor))) {
		r.that(actorName().MatchString(name), "unit %q is not a service, socket, timer, path, automount or scope", name)
	}
	return r.err()
}

func (u *Units) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Complete implements control.Completer. A service with conditions is left to the gate, as in verifyFiles.
func (u *Units) Complete(files []overlay.Fragment) control.Resource {
	complete := Units{Allow: slices.Clone(u.Allow), AllowFor: u.AllowFor}
	planned, allowed := unitfile.Planned(files), u.allowed()
	for _, f := range files {
		dir, name := path.Split(f.Path)
		if !f.Mode.IsRegular() || !slices.Contains(unitfile.SearchPath, path.Clean(dir)) || !actorName().MatchString(name) || allowed(name) {
			continue
		}
		unit, err := unitfile.Load(planned, name)
		kind, _ := loadedValue(unit, "Service", "Type")
		remains, _ := loadedValue(unit, "Service", "RemainAfterExit")
		if err == nil && kind == "oneshot" && boolean(remains) != "yes" && !unit.Conditional(planned) {
			complete.Allow = append(complete.Allow, name)
		}
	}
	return &complete
}

func (u *Units) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return u.verifyFiles(h)
	}
	o := effective(u.Key())
	const source, want = "org.freedesktop.systemd1 ListUnits", "only allowed units"
	units, err := h.Units(ctx)
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	allowed := u.allowed()
	var others []string
	for _, unit := range units {
		ok := unit.ActiveState == "inactive" || allowed(unit.Name)
		if set := u.AllowFor[unit.Name]; !ok && set != "" {
			if ok, err = hasPeers(ctx, h, set); err != nil {
				o.unknown("netlink nf_tables", "readable", err)
				return o.out
			}
		}
		if !ok {
			others = append(others, unit.Name+" ("+unit.ActiveState+")")
		}
	}
	o.check(source, want, joined(others, want), len(others) == 0)
	return o.out
}

// allowed returns a function that reports whether a unit may be active.
func (u *Units) allowed() func(name string) bool {
	allow := map[string]bool{}
	for _, name := range u.Allow {
		allow[name] = true
	}
	return func(name string) bool { return !actingUnit().MatchString(name) || allow[name] || allow[template(name)] }
}

// verifyFiles checks the units that systemd will start in an image. A unit whose conditions depend on the node may never become active there,
// and is left to the gate.
func (u *Units) verifyFiles(h host.Host) []control.Observation {
	if !atRest(h) {
		return nil
	}
	o := onDisk(u.Key())
	const source, want = "default.target", "starts only allowed units"
	started, err := unitfile.Started(h)
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	if len(started) == 0 {
		o.unknown(source, want, errors.New("the unit does not exist"))
		return o.out
	}
	allowed := u.allowed()
	var others []string
	for _, name := range slices.Sorted(maps.Keys(started)) {
		if unit := started[name]; !allowed(name) && u.AllowFor[name] == "" && !unit.Conditional(h) {
			others = append(others, fmt.Sprintf("%s (%s, started by %s)", name, unit.Fragment, unit.StartedBy))
		}
	}
	o.check(source, want, joined(others, want), len(others) == 0)
	return o.out
}

// template returns the template of an instance: "systemd-fsck@.service" for "systemd-fsck@dev-vda.service".
func template(name string) string {
	at, dot := strings.Index(name, "@"), strings.LastIndex(name, ".")
	if at < 0 || dot < at {
		return ""
	}
	return name[:at+1] + name[dot:]
}

// Processes requires that every userspace process belongs to a loaded systemd unit, so that none was started by a user or has left its
// unit. The kind units restricts which ones these are.
type Processes struct{}

func (p *Processes) Key() control.Key { return control.Key{Kind: "processes", Name: "owned"} }

func (p *Processes) Validate() error { return nil }

func (p *Processes) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (p *Processes) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(p.Key())
	const source, want = "/proc/*/cgroup", "every process in a loaded unit"
	processes, err := h.Processes()
	if err != nil {
		o.unknown(source, want, err)
		return o.out
	}
	units, err := h.Units(ctx)
	if err != nil {
		o.unknown("org.freedesktop.systemd1 ListUnits", want, err)
		return o.out
	}
	loaded := map[string]bool{}
	for _, u := range units {
		loaded[u.Name] = u.LoadState == "loaded"
	}
	var others []string
	for _, proc := range processes {
		if proc.ControlGroup == "" {
			o.unknown(fmt.Sprintf("/proc/%d", proc.PID), want, errors.New(cmp.Or(proc.Unreadable, "no control group")))
			continue
		}
		unit := unitOf(proc.ControlGroup)
		isLoaded, isListed := loaded[unit]
		if !isListed && strings.HasSuffix(unit, ".service") {
			isLoaded, err = beganOrEnded(ctx, h, unit, proc.PID)
			if err != nil {
				o.unknown("org.freedesktop.systemd1 "+unit, want, err)
				continue
			}
		}
		if !owned(proc, isLoaded) {
			others = append(others, fmt.Sprintf("%s (process %d, uid %d, control group %s)", proc.Name, proc.PID, proc.UID, proc.ControlGroup))
		}
	}
	got := fmt.Sprintf("%d processes in units", len(processes))
	o.check(source, want, joined(others, got), len(others) == 0)
	return o.out
}

// beganOrEnded reports whether the list of units lacks a service only because it is older or newer than the list of processes.
func beganOrEnded(ctx context.Context, h host.Host, unit string, pid int) (bool, error) {
	status, err := h.UnitStatus(ctx, unit)
	if err != nil || status.LoadState != "loaded" {
		return false, err
	}
	if status.ActiveState != "inactive" {
		return true, nil
	}
	// systemd loads any unit that it is asked about, so the process must have ended too.
	_, err = h.Stat(fmt.Sprintf("/proc/%d", pid))
	return err != nil, nil
}

func owned(p host.ProcessSummary, inLoadedUnit bool) bool {
	const kthreadd = 2
	switch unit := unitOf(p.ControlGroup); {
	case unit == "init.scope":
		// PID 1, and its child processes before they are moved to their unit, which systemd names "(vault)".
		return p.PID == 1 || p.Parent == 1 && (p.Name == "systemd" || strings.HasPrefix(p.Name, "(") || strings.HasPrefix(p.Name, "sd-"))
	case unit != "":
		return inLoadedUnit && strings.HasPrefix(p.ControlGroup, "/system.slice/")
	default:
		// Helpers that the kernel starts (modprobe, the program in core_pattern) are children of kthreadd and in no unit. No other
		// process can have this parent, because PID 1 adopts orphans.
		return p.ControlGroup == "/" && p.Parent == kthreadd
	}
}
