package unmanaged

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var notSwapped = check{
	id: "memory-swap-off",
	verify: func(r *run) {
		const source, want = "/proc/swaps", "no swap, or memory that cannot be swapped to a readable disk"
		swaps, err := r.Swaps()
		if err != nil {
			r.unknown(source, want, err)
			return
		}
		var readable, safe []string
		for _, s := range swaps {
			if why := r.keepsSecrets(s); why != "" {
				safe = append(safe, s.Device+" "+why)
			} else {
				readable = append(readable, s.Device)
			}
		}
		if len(readable) == 0 {
			r.pass(source, want, list(safe, "no swap"))
			return
		}
		fix := r.swapOff(readable, len(safe) == 0)
		if len(r.servers) == 0 {
			r.fail(source, want, strings.Join(readable, ", "), fix...)
		}
		for _, s := range r.servers {
			switch group := s.Process.ControlGroup; {
			case s.PID == 0: // It may lock its memory.
				r.pending(s.String(), needsStart(s))
			case locked(s.Process):
				r.pass(fmt.Sprintf("/proc/%d/status VmLck", s.PID), want, "all memory is locked")
			case r.swapForbidden(group) && s.Process.VmSwapKB > 0:
				r.fail(source, want, fmt.Sprintf("%d KiB of %s were swapped before that was forbidden", s.Process.VmSwapKB, s),
					s.restart())
			case r.swapForbidden(group):
				r.pass("memory.swap.max of "+group, want, "0")
			default:
				fix := fix
				if s.Unit != "" && s.Container == "" {
					fix = append(slices.Clone(fix), "# or, if other programs need the swap: systemctl set-property "+quote(s.Unit)+" MemorySwapMax=0")
				}
				r.fail(source, want, fmt.Sprintf("%s; %d KiB of %s are swapped now", strings.Join(readable, ", "), s.Process.VmSwapKB, s), fix...)
			}
		}
	},
}

// keepsSecrets says why pages in a swap area cannot be read from a disk; "" if they can.
func (r *run) keepsSecrets(s host.Swap) string {
	device := path.Base(s.Device)
	if s.Type == "file" {
		mounts, err := r.Mounts()
		if err != nil {
			return ""
		}
		device = path.Base(mountOf(mounts, s.Device).Source)
		s.Device = "/dev/mapper/" + device
	}
	if link, err := r.Lstat(s.Device); err == nil && link.Target != "" { // /dev/mapper/swap → ../dm-1
		device = path.Base(link.Target)
	}
	if strings.HasPrefix(device, "zram") {
		backing, err := r.ReadFile("/sys/block/" + device + "/backing_dev")
		if isAbsent(err) || err == nil && strings.TrimSpace(string(backing)) == "none" {
			return "stays in memory (zram)"
		}
		return ""
	}
	if r.encrypted(device) {
		return "is encrypted"
	}
	return ""
}

// encryptedDevice matches the UUIDs that cryptsetup gives to devices. Those of dm-verity and dm-integrity begin with
// CRYPT- too, but are not encrypted.
var encryptedDevice = lazy.Regexp(`^CRYPT-(LUKS[12]|PLAIN|LOOPAES|TCRYPT|BITLK|FVAULT2)-`)

// encrypted reports whether a block device is one of dm-crypt, or consists of such devices only, as a logical volume in an encrypted partition.
func (r *run) encrypted(device string) bool {
	dir := "/sys/class/block/" + device
	if uuid, err := r.ReadFile(dir + "/dm/uuid"); err == nil && encryptedDevice().Match(uuid) {
		return true
	}
	parts, err := r.ReadDir(dir + "/slaves")
	return err == nil && len(parts) > 0 && !slices.ContainsFunc(parts, func(part string) bool { return !r.encrypted(part) })
}

// locked reports whether a process has locked its memory, but for what the kernel maps into each process.
func locked(p host.Process) bool { return p.VmLckKB > 0 && p.VmLckKB+256 >= p.VmSizeKB }

// swapForbidden reports whether a control group, or one above it, may not swap.
func (r *run) swapForbidden(group string) bool {
	for ; path.IsAbs(group) && group != "/"; group = path.Dir(group) {
		if b, err := r.ReadFile("/sys/fs/cgroup" + group + "/memory.swap.max"); err == nil && strings.TrimSpace(string(b)) == "0" {
			return true
		}
	}
	return false
}

// swapInFstab matches an entry for swap. Its groups are the device and the beginning of the options.
var swapInFstab = lazy.Regexp(`(?m)^[ \t]*([^#\s]\S*)[ \t]+\S+[ \t]+swap\b([ \t]+\S)?`)

// swapOff returns the commands that end swapping to some devices, now and after a restart of the machine. all says that
// the host has no other swap.
func (r *run) swapOff(devices []string, all bool) []string {
	fix := []string{"swapoff " + quote(devices...)}
	fstab, _ := r.ReadFile("/etc/fstab")
	unlisted := slices.Clone(devices)
	var edits []string
	for _, entry := range swapInFstab().FindAllStringSubmatch(string(fstab), -1) {
		name, device := entry[1], r.fstabDevice(entry[1])
		switch {
		case slices.Contains(devices, device):
			unlisted = slices.DeleteFunc(unlisted, func(d string) bool { return d == device })
		case all && device == "":
			unlisted = nil // The entry is one of the devices under a name that could not be resolved.
		default:
			continue
		}
		if entry[2] == "" || !isPlainWord(name) || r.readOnly("/etc/fstab") {
			edits = append(edits, "# give "+quote(name)+" the option noauto in /etc/fstab")
			continue
		}
		// Without any entry for swap, systemd would find the partition by its type and use it again.
		script := `/noauto/!s~^\s*` + regexp.QuoteMeta(name) + `\s+\S+\s+swap\s+\S+~&,noauto~`
		edits = append(edits, "sed -i -E --follow-symlinks "+quote(script)+" /etc/fstab")
	}
	fix = append(fix, edits...)
	for _, device := range unlisted {
		if r.hasSystemd() && !r.readOnly("/etc/systemd/system") {
			fix = append(fix, `systemctl mask "$(systemd-escape --path --suffix=swap `+quote(device)+`)"`)
		} else {
			fix = append(fix, "# remove what enables "+quote(device)+" at boot")
		}
	}
	if len(edits) > 0 && r.hasSystemd() {
		fix = append(fix, "systemctl daemon-reload")
	}
	if r.needsSwap() {
		return unsure("the host needs its swap, and would end programs without it. When it has more memory:", fix...)
	}
	return fix
}

// fstabLinks are the directories with a link for each way in which /etc/fstab names a device.
var fstabLinks = map[string]string{"UUID": "by-uuid", "LABEL": "by-label", "PARTUUID": "by-partuuid", "PARTLABEL": "by-partlabel"}

// fstabDevice returns the file that the first field of /etc/fstab names, without links, or "" if it cannot be found.
func (r *run) fstabDevice(name string) string {
	if tag, value, ok := strings.Cut(name, "="); ok && fstabLinks[tag] != "" {
		name = "/dev/disk/" + fstabLinks[tag] + "/" + strings.Trim(value, `"`)
	}
	p, err := access.Resolve(r.Host, unescape.Replace(name))
	if err != nil {
		return ""
	}
	return p.Target.Path
}

// needsSwap reports whether the swapped pages would take more than half of the memory that is available.
func (r *run) needsSwap() bool {
	size := map[string]uint64{}
	for line := range strings.Lines(r.value("/proc/meminfo")) {
		if f := strings.Fields(line); len(f) > 1 {
			size[f[0]], _ = strconv.ParseUint(f[1], 10, 64)
		}
	}
	return size["SwapTotal:"]-size["SwapFree:"] > size["MemAvailable:"]/2
}
