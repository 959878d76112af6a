package resource

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/bits"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Process contains requirements for a unit's main process. They are checked on the process itself, which keeps the settings that it was
// started with when its unit changes. Nothing is rendered; other resources configure the unit.
type Process struct {
	Unit string `yaml:"unit" json:"unit"` // the name of the service
	Name string `yaml:"name" json:"name"` // a name that is unique among the unit's resources

	// Account is the account of all four user and group IDs. There are no supplementary groups.
	Account string `yaml:"account" json:"account,omitempty"`
	// Capabilities are the exact content of all five capability sets: "none", or names such as "CAP_IPC_LOCK".
	Capabilities string `yaml:"capabilities" json:"capabilities,omitempty"`
	// Namespaces are the types of namespaces that must differ from those of PID 1: "mnt", "uts", …
	Namespaces []string `yaml:"namespaces" json:"namespaces,omitempty"`

	// Locked is the amount of memory that is locked: "none" or "all".
	Locked string `yaml:"locked" json:"locked,omitempty"`
	// NoSwap requires that no memory of the process is swapped, and that its control group has a swap limit of 0.
	NoSwap bool `yaml:"no_swap" json:"no_swap,omitempty"`
	// NoDump requires that the process is not dumpable, which also prevents tracing, and that coredump_filter is 0, so that a core dump
	// would contain no memory.
	NoDump bool `yaml:"no_dump" json:"no_dump,omitempty"`
	// OOMScoreAdjust is the exact value of oom_score_adj.
	OOMScoreAdjust string `yaml:"oom_score_adjust" json:"oom_score_adjust,omitempty"`

	// NoEnvironment lists variables that must not be in the environment of the process.
	NoEnvironment []string `yaml:"no_environment" json:"no_environment,omitempty"`
	// OnlyEnvironment lists the variables that may be in the environment of the process; every other one fails. The variables that the files of the
	// baseline set for the unit are added, except those of NoEnvironment. If the unit has an EnvironmentFile= that the baseline does not contain, and
	// both lists are set, only NoEnvironment applies.
	OnlyEnvironment []string `yaml:"only_environment" json:"only_environment,omitempty"`
	// Config is the only configuration file or directory in the arguments of the process. Several are separated by a comma and a blank.
	Config string `yaml:"config" json:"config,omitempty"`
}

var (
	variableName    = lazy.Regexp(`^[A-Za-z_][A-Za-z0-9_]*$`)
	namespaceKinds  = []string{"cgroup", "ipc", "mnt", "net", "pid", "user", "uts"}
	capabilityNames = []string{
		"chown", "dac_override", "dac_read_search", "fowner", "fsetid", "kill", "setgid", "setuid", "setpcap", "linux_immutable",
		"net_bind_service", "net_broadcast", "net_admin", "net_raw", "ipc_lock", "ipc_owner", "sys_module", "sys_rawio", "sys_chroot",
		"sys_ptrace", "sys_pacct", "sys_admin", "sys_boot", "sys_nice", "sys_resource", "sys_time", "sys_tty_config", "mknod", "lease",
		"audit_write", "audit_control", "setfcap", "mac_override", "mac_admin", "syslog", "wake_alarm", "block_suspend", "audit_read",
		"perfmon", "bpf", "checkpoint_restore",
	} // in the order of linux/capability.h
)

func (p *Process) Key() control.Key { return control.Key{Kind: "process", Name: p.Unit + "/" + p.Name} }

func (p *Process) Validate() error {
	var r require
	r.that(strings.HasSuffix(p.Unit, ".service"), "unit %q is not a service", p.Unit)
	r.that(slugName().MatchString(p.Name), "name %q is not a slug", p.Name)
	r.that(p.Account != "" || p.Capabilities != "" || len(p.Namespaces) > 0 || p.Locked != "" || p.NoSwap || p.NoDump ||
		p.OOMScoreAdjust != "" || len(p.NoEnvironment) > 0 || len(p.OnlyEnvironment) > 0 || p.Config != "", "no requirement is set")
	r.that(p.Account == "" || p.Account != "*" && accountName().MatchString(p.Account), "account %q is not an account name", p.Account)
	_, err := capabilityMask(p.Capabilities)
	r.that(err == nil, "capabilities: %v", err)
	for _, n := range p.Namespaces {
		r.that(slices.Contains(namespaceKinds, n), "namespace %q is not one of %s", n, strings.Join(namespaceKinds, ", "))
	}
	r.that(slices.Contains([]string{"", "none", "all"}, p.Locked), "locked %q is neither none nor all", p.Locked)
	if p.OOMScoreAdjust != "" {
		n, err := strconv.Atoi(p.OOMScoreAdjust)
		r.that(err == nil && n >= -1000 && n <= 1000, "oom_score_adjust %q is not a number from -1000 to 1000", p.OOMScoreAdjust)
	}
	for _, v := range p.NoEnvironment {
		r.that(!slices.Contains(p.OnlyEnvironment, v), "variable %s is in both no_environment and only_environment", v)
	}
	for _, v := range slices.Concat(p.NoEnvironment, p.OnlyEnvironment) {
		r.that(variableName().MatchString(v), "variable %q is not a valid name", v)
	}
	r.that(p.Config == "" || strings.HasPrefix(p.Config, "/"), "config %q is not an absolute path", p.Config)
	return r.err()
}

func (p *Process) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (p *Process) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return p.verifyFiles(h)
	}
	o := effective(p.Key())
	pid, ok := mainProcess(ctx, o, h, p.Unit)
	if !ok {
		return o.out
	}
	dir := fmt.Sprintf("/proc/%d", pid)
	proc, err := h.Process(pid)
	if err != nil {
		o.unknown(dir, "readable", err)
		return o.out
	}
	p.verifyIdentity(o, h, dir, proc)
	p.verifyMemory(o, h, dir, proc)
	p.verifyStart(o, dir, proc)
	return o.out
}

// mainProcess returns the main process of a unit. If it returns false, it has recorded an observation.
func mainProcess(ctx context.Context, o *observe, h host.Host, name string) (pid int, ok bool) {
	source := "org.freedesktop.systemd1 " + name + " MainPID"
	unit, err := host.PartOfUnit(ctx, h, name, host.Property{Interface: "Service", Name: "MainPID"})
	if err != nil {
		o.unknown(source, "a main process", err)
		return 0, false
	}
	if pid, err = strconv.Atoi(unit.Properties["MainPID"]); err != nil || pid == 0 {
		o.check(source, "a main process", "unit "+unit.ActiveState, false)
		return 0, false
	}
	return pid, true
}

func (p *Process) verifyIdentity(o *observe, h host.Host, dir string, proc host.Process) {
	if p.Account != "" {
		uid, gid, err := accountIDs(h, p.Account)
		if err != nil {
			o.unknown("/etc/passwd "+p.Account, "an existing account", err)
		} else {
			o.equal(dir+"/status Uid", fmt.Sprint([4]uint64{uid, uid, uid, uid}), fmt.Sprint(proc.UIDs))
			o.equal(dir+"/status Gid", fmt.Sprint([4]uint64{gid, gid, gid, gid}), fmt.Sprint(proc.GIDs))
			// systemd calls initgroups(3), which includes the account's primary group.
			others := slices.DeleteFunc(slices.Clone(proc.Groups), func(g uint64) bool { return g == gid })
			o.equal(dir+"/status Groups except the primary group", "[]", fmt.Sprint(others))
		}
	}
	if p.Capabilities != "" {
		want, _ := capabilityMask(p.Capabilities)
		for _, set := range []struct {
			name string
			got  uint64
		}{
			{"CapInh", proc.CapInheritable}, {"CapPrm", proc.CapPermitted}, {"CapEff", proc.CapEffective},
			{"CapBnd", proc.CapBounding}, {"CapAmb", proc.CapAmbient},
		} {
			o.equal(dir+"/status "+set.name, capabilityText(want), capabilityText(set.got))
		}
	}
	if len(p.Namespaces) == 0 {
		return
	}
	first, err := h.Process(1)
	if err != nil {
		o.unknown("/proc/1/ns", "readable", err)
		return
	}
	for _, n := range p.Namespaces {
		source, want := dir+"/ns/"+n, "different from PID 1"
		own, theirs := proc.Namespaces[n], first.Namespaces[n]
		if own == "" || theirs == "" {
			o.unknown(source, want, errors.New("not supported by this kernel"))
			continue
		}
		o.check(source, want, map[bool]string{true: "same as PID 1", false: "different from PID 1"}[own == theirs], own != theirs)
	}
}

// unlockable is the maximum of memory, in KiB, that mlockall cannot lock: the kernel's own mappings in each process (vdso, vvar), 28 KiB
// on Linux 6.12.
const unlockable = 256

func (p *Process) verifyMemory(o *observe, h host.Host, dir string, proc host.Process) {
	switch p.Locked {
	case "none":
		o.equal(dir+"/status VmLck", "0 KiB", fmt.Sprintf("%d KiB", proc.VmLckKB))
	case "all":
		// Both count address space, whether a page is resident or not.
		ok := proc.VmLckKB > 0 && proc.VmLckKB+unlockable >= proc.VmSizeKB
		o.check(dir+"/status VmLck", fmt.Sprintf("at least VmSize - %d KiB", unlockable),
			fmt.Sprintf("%d of %d KiB", proc.VmLckKB, proc.VmSizeKB), ok)
	}
	if p.NoSwap {
		o.equal(dir+"/status VmSwap", "0 KiB", fmt.Sprintf("%d KiB", proc.VmSwapKB))
		group := "/sys/fs/cgroup" + strings.TrimSuffix(proc.ControlGroup, "/")
		for _, file := range []string{"memory.swap.max", "memory.swap.current"} {
			content, err := h.ReadFile(group + "/" + file)
			if err != nil {
				o.missing(group+"/"+file, "0", err)
				continue
			}
			o.equal(group+"/"+file, "0", strings.TrimSpace(string(content)))
		}
	}
	if p.NoDump {
		o.equal(dir+" owner", "not dumpable", map[bool]string{true: "dumpable", false: "not dumpable"}[proc.Dumpable])
		o.equal(dir+"/coredump_filter", "0", strconv.FormatUint(proc.CoredumpFilter, 16))
	}
	if p.OOMScoreAdjust != "" {
		o.equal(dir+"/oom_score_adj", p.OOMScoreAdjust, strconv.Itoa(proc.OOMScoreAdjust))
	}
}

func (p *Process) verifyStart(o *observe, dir string, proc host.Process) {
	if len(p.NoEnvironment) > 0 || len(p.OnlyEnvironment) > 0 {
		found := slices.DeleteFunc(slices.Clone(proc.Environment), func(name string) bool { return !p.forbidsVariable(name) })
		o.check(dir+"/environ", p.wantedEnvironment(), joined(found, "none"), len(found) == 0)
	}
	if p.Config != "" {
		configs := configArguments(proc.Arguments)
		o.equal(dir+"/cmdline -config", path.Clean(p.Config), strings.Join(configs, ", "))
	}
}

// configArguments lists the paths of -config, in the four forms that Go's flag package accepts. A directory may have a slash at its end.
func configArguments(arguments []string) []string {
	var out []string
	for i, a := range arguments {
		name, value, assigned := strings.Cut(a, "=")
		if name != "-config" && name != "--config" {
			continue
		}
		if !assigned && i+1 < len(arguments) {
			value = arguments[i+1]
		}
		if value != "" {
			value = path.Clean(value)
		}
		out = append(out, value)
	}
	return out
}

func accountIDs(h host.Host, name string) (uid, gid uint64, err error) {
	passwd, err := h.ReadFile("/etc/passwd")
	if err != nil {
		return 0, 0, err
	}
	accounts, err := parseColonFile(string(passwd), 7)
	if err != nil {
		return 0, 0, err
	}
	for _, f := range accounts {
		if f[0] != name {
			continue
		}
		if uid, err = strconv.ParseUint(f[2], 10, 32); err != nil {
			return 0, 0, err
		}
		gid, err = strconv.ParseUint(f[3], 10, 32)
		return uid, gid, err
	}
	return 0, 0, fmt.Errorf("account %s: %w", name, fs.ErrNotExist)
}

// capabilityMask parses "none" or a space-separated list of capabilities, case-insensitive, with or without the prefix CAP_.
func capabilityMask(text string) (uint64, error) {
	if text == "" || text == "none" {
		return 0, nil
	}
	var mask uint64
	for word := range strings.FieldsSeq(text) {
		n := slices.Index(capabilityNames, strings.TrimPrefix(strings.ToLower(word), "cap_"))
		if n < 0 {
			return 0, fmt.Errorf("%q is not a capability", word)
		}
		mask |= 1 << n
	}
	return mask, nil
}

func capabilityText(mask uint64) string {
	if mask == 0 {
		return "none"
	}
	var words []string
	for ; mask != 0; mask &= mask - 1 {
		n := bits.TrailingZeros64(mask)
		if n < len(capabilityNames) {
			words = append(words, "cap_"+capabilityNames[n])
		} else {
			words = append(words, strconv.Itoa(n))
		}
	}
	if len(words) == len(capabilityNames) {
		return "all"
	}
	return strings.Join(words, " ")
}
