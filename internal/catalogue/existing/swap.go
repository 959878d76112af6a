package existing

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var notSwapped = check{
	id: "memory-not-swapped",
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
		fix := r.swapOff(readable)
		if len(r.servers) == 0 {
			r.fail(source, want, strings.Join(readable, ", "), fix...)
		}
		for _, s := range r.servers {
			switch group := s.Process.ControlGroup; {
			case s.PID == 0:
				r.fail(source, want, strings.Join(readable, ", "), fix...)
			case locked(s.Process):
				r.pass(fmt.Sprintf("/proc/%d/status VmLck", s.PID), want, "all memory is locked")
			case r.swapForbidden(group):
				r.pass("memory.swap.max of "+group, want, "0")
			default:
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

// encrypted reports whether a block device is one of dm-crypt, or consists of such devices only, as a logical volume in an encrypted partition.
func (r *run) encrypted(device string) bool {
	dir := "/sys/class/block/" + device
	if uuid, err := r.ReadFile(dir + "/dm/uuid"); err == nil && strings.HasPrefix(string(uuid), "CRYPT-") {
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

var swapInFstab = regexp.MustCompile(`(?m)^[^#\s]\S*\s+\S+\s+swap\s`)

// swapOff returns the commands that end swapping to some devices, now and after a restart of the machine.
func (r *run) swapOff(devices []string) []string {
	fix := []string{"swapoff " + quote(devices...)}
	if fstab, err := r.ReadFile("/etc/fstab"); err == nil && swapInFstab.Match(fstab) {
		return append(fix, `sed -i -E 's/^[^#[:space:]]\S*\s+\S+\s+swap\s/# &/' /etc/fstab`, "systemctl daemon-reload")
	}
	// systemd finds the partition by its type.
	return append(fix, `systemctl mask "$(systemd-escape --path --suffix=swap `+quote(devices[0])+`)"`)
}
