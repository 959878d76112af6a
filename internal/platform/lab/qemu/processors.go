package qemu

import "runtime"

// Processors returns how many processors the machine of a configuration gets, which under emulation may be fewer than it requests.
func (c Config) Processors() int { return c.processorsWith(platforms[AMD64].version()) }

func (c Config) processorsWith(qemu version) int {
	c = c.withDefaults()
	if !Emulated(c.Architecture) || c.Architecture == ARM64 {
		return c.CPUs
	}
	return emulatedProcessors(qemu, c.CPUs, c.share(runtime.NumCPU()))
}

// share returns how many of the host's processors a machine may keep busy.
func (c Config) share(ofHost int) int {
	if c.Alone {
		return ofHost
	}
	const machines = 4 // a cluster of three, and a replacement
	return max(1, ofHost/machines)
}

// emulatedProcessors returns how many x86 processors a QEMU can emulate safely. Each keeps one of the host busy.
//
// Linux patches its own code behind a breakpoint while other processors run it. Before 8.1 (commit deba78709a), QEMU lets them run into a
// breakpoint that has been taken away: "Oops: int3". Such a panic would make the proof of a good image fail, and a test of a corrupt one pass.
func emulatedProcessors(qemu version, requested, ofHost int) int {
	if !qemu.isAtLeast(8, 1) {
		return 1
	}
	return min(requested, ofHost)
}
