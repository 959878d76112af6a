package qemu

import (
	"bytes"
	"os"
	"runtime"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/text"
)

// processorArguments chooses hardware virtualisation where it works, emulation elsewhere.
func processorArguments(architecture string, emulated bool, cpus int, qemu version) []string {
	if !emulated {
		return []string{"-accel", "kvm", "-cpu", "host", "-smp", strconv.Itoa(cpus)}
	}
	if architecture == ARM64 {
		// pauth-impdef: computing pointer authentication as the architecture defines it takes half of the emulated processor's time.
		return []string{"-accel", "tcg", "-cpu", "max,pauth-impdef=on", "-smp", strconv.Itoa(cpus)}
	}
	return []string{"-accel", "tcg", "-cpu", emulatedX86(qemu), "-smp", strconv.Itoa(cpus)}
}

func emulatedX86(qemu version) string {
	// -cx16: Linux 6.12 with cmpxchg16b oopses in the page allocator when QEMU 7.2 emulates
	// it; without the flag the kernel takes the path that does not need it.
	// -erms: the kernel clears and copies pages by `rep stosb` where it is fast. QEMU emulates that byte by byte.
	// family and model are the defaults of QEMU 7.2. With the defaults of QEMU 10.0, Linux reports a flaw of the processor.
	// -la57: a fifth level of page tables is one more step in each translation of an address.
	model := "max,-cx16,-erms,-la57,family=15,model=107"
	if qemu.isAtLeast(8, 1) {
		// With these, memset and memcpy use `rep stosb` and `rep movsb` too. Earlier releases do not know all the names.
		model += ",-fsrm,-fsrs,-fsrc,-fzrm"
	}
	return model
}

// Emulated reports whether QEMU emulates the processor of a machine, because it is not the host's own or KVM is missing. Seconds then become minutes.
func Emulated(architecture string) bool {
	return architecture != runtime.GOARCH || !KVMUsable()
}

// KVMUsable reports whether KVM can run a guest from its firmware on. Opening the device is
// not enough: inside some virtual machines (pagetable-based KVM) the device answers every
// ioctl, creates machines, and then cannot emulate the first instructions of the firmware.
// There the processor shows no virtualisation extension.
func KVMUsable() bool {
	device, err := os.OpenFile("/dev/kvm", os.O_RDWR, 0)
	if err != nil {
		return false
	}
	device.Close()
	if runtime.GOARCH != AMD64 {
		return true
	}
	info, err := text.ReadFile("/proc/cpuinfo")
	return err == nil && hasVirtualisation(info)
}

func hasVirtualisation(cpuinfo []byte) bool {
	for line := range bytes.Lines(cpuinfo) {
		name, flags, _ := bytes.Cut(line, []byte(":"))
		if string(bytes.TrimSpace(name)) != "flags" {
			continue
		}
		for flag := range bytes.FieldsSeq(flags) {
			if s := string(flag); s == "vmx" || s == "svm" {
				return true
			}
		}
		return false // every processor of a machine has the same
	}
	return false
}
