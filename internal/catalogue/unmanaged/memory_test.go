package unmanaged_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

func withFile(name, content string) func(*machine) { return func(m *machine) { m.File(name, content) } }

// fixOf returns the fixes of a check.
func fixOf(t *testing.T, check string, m *machine) string {
	t.Helper()
	fix := ""
	for _, o := range verify(t, controls(t)[check], m.host(t)) {
		fix += o.Fix + "\n"
	}
	return fix
}

func TestSwapThatOnlyLooksSafe(t *testing.T) {
	partition := withSwap("/dev/sda5", "partition")
	expect(t, "memory-swap-off", []finding{
		{"dm-integrity", both(withSwap("/dev/dm-1", "partition"), withFile("/sys/class/block/dm-1/dm/uuid", "CRYPT-INTEGRITY-swap\n")),
			control.Fail, "/dev/dm-1", ""},
		{"pages from before the limit", both(partition, withFile("/sys/fs/cgroup"+group+"/memory.swap.max", "0\n"), func(m *machine) {
			m.process.VmSwapKB = 64
		}), control.Fail, "64 KiB", "swapoff"},
		{"a stopped server may lock its memory", both(partition, stoppedServer), control.Pending, "needs a running server", ""},
		{"the host needs its swap", both(partition, withFile("/proc/meminfo", "MemAvailable: 100 kB\nSwapTotal: 900 kB\nSwapFree: 100 kB\n")),
			control.Fail, "# swapoff /dev/sda5", "\nswapoff"},
		{"each device is masked", func(m *machine) { m.SetSwaps(host.Swap{Device: "/dev/sda5"}, host.Swap{Device: "/dev/sdb5"}) },
			control.Fail, "--suffix=swap /dev/sdb5", ""},
	})
}

func TestTheFixForSwapLeavesEncryptedSwapAlone(t *testing.T) {
	const fstab = "UUID=root / ext4 defaults 0 1\nUUID=1f none swap sw 0 0\n/dev/mapper/safe none swap sw 0 0\n"
	m := hardened()
	m.SetSwaps(host.Swap{Device: "/dev/sda5"}, host.Swap{Device: "/dev/dm-1"}).File("/etc/fstab", fstab).
		File("/sys/class/block/dm-1/dm/uuid", "CRYPT-PLAIN-safe").File("/dev/dm-1", "").Symlink("/dev/mapper/safe", "../dm-1").
		File("/dev/sda5", "").Symlink("/dev/disk/by-uuid/1f", "../../sda5")
	file := filepath.Join(t.TempDir(), "fstab")
	if err := os.WriteFile(file, []byte(fstab), 0o600); err != nil {
		t.Fatal(err)
	}
	fix := strings.ReplaceAll(fixOf(t, "memory-swap-off", m), "/etc/fstab", file)
	script := "systemctl() { :; }\nswapoff() { [ \"$*\" = /dev/sda5 ]; }\n" + fix + fix
	if out, err := exec.Command("sh", "-eu", "-c", script).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s\n%s", err, out, fix)
	}
	got, err := os.ReadFile(file)
	if want := strings.Replace(fstab, "sw 0", "sw,noauto 0", 1); err != nil || string(got) != want {
		t.Errorf("got\n%s\nwant\n%s\n%v", got, want, err)
	}
}

func TestCoreDumpsThatIgnoreTheLimit(t *testing.T) {
	pattern := func(text string) func(*machine) { return withFile("/proc/sys/kernel/core_pattern", text+"\n") }
	traceback := func(value string) func(*machine) {
		return func(m *machine) {
			m.process.Environment, m.process.Variables = []string{"GOTRACEBACK"}, map[string]string{"GOTRACEBACK": value}
		}
	}
	expect(t, "memory-core-dumps-off", []finding{
		{"systemd-coredump is told the limit", pattern("|/lib/systemd/systemd-coredump %P %u %g %s %t %c %h"), control.Pass, "", ""},
		{"systemd-coredump is told another limit", pattern("|/lib/systemd/systemd-coredump %P %u %g %s %t 9223372036854775808 %h"),
			control.Fail, "# sysctl -p", "\nsysctl"},
		{"a socket", pattern("@/run/crashes.sock"), control.Fail, "whatever the limit", ""},
		{"no pattern", both(coreLimit(""), withFile("/proc/sys/kernel/core_uses_pid", "0\n")), control.Pass, "", ""},
		{"no pattern but the process id", both(coreLimit(""), withFile("/proc/sys/kernel/core_uses_pid", "1\n")), control.Fail, "", ""},
		{"the unit's main process is a script", both(coreLimit("core"), func(m *machine) { m.unit["MainPID"] = "699" }), control.Fail, "LimitCORE=0", "MainPID"},
		{"GOTRACEBACK=none", traceback("none"), control.Pass, "", ""},
		{"GOTRACEBACK=crash", traceback("crash"), control.Fail, "GOTRACEBACK", ""},
	})
}

func TestCrashDumpsUnderOtherNames(t *testing.T) {
	expect(t, "memory-crash-kernel-absent", []finding{
		{"the new name", func(m *machine) {
			m.Remove("/sys/kernel/kexec_crash_loaded").File("/sys/kernel/kexec/crash_loaded", "1\n")
		}, control.Fail, "loaded", ""},
		{"by the firmware", withFile("/sys/kernel/fadump/registered", "1\n"), control.Fail, "fadump", ""},
		{"/sys is not mounted", func(m *machine) { m.Remove("/sys/kernel") }, control.Unknown, "", ""},
	})
}
