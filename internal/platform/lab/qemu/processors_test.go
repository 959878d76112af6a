package qemu

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestEmulatedProcessors(t *testing.T) {
	for _, c := range []struct {
		version                 string
		requested, ofHost, want int
	}{
		{"QEMU emulator version 7.2.22 (Debian 1:7.2+dfsg-7+deb12u18)\n", 2, 8, 1},
		{"QEMU emulator version 8.0.4\n", 2, 8, 1},
		{"QEMU emulator version 8.1.0\n", 2, 8, 2},
		{"QEMU emulator version 10.0.2 (Debian 1:10.0.2+ds-2+deb13u1~bpo12+1)\n", 4, 8, 4},
		{"QEMU emulator version 10.0.2\n", 4, 2, 2},
		{"something else\n", 2, 8, 1},
		{"", 2, 8, 1},
	} {
		if got := emulatedProcessors(parseVersion(c.version), c.requested, c.ofHost); got != c.want {
			t.Errorf("%q, %d of %d processors: got %d, want %d", c.version, c.requested, c.ofHost, got, c.want)
		}
	}
}

func TestOnlyAQEMUThatKnowsFastStringsIsToldToHideThem(t *testing.T) {
	for qemu, want := range map[version]bool{{}: false, {7, 2}: false, {10, 0}: true} {
		if model := emulatedX86(qemu); strings.Contains(model, "-fsrs") != want {
			t.Errorf("QEMU %v gets the processor %s", qemu, model)
		}
	}
}

func TestProcessors(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, platforms[AMD64].program), []byte("#!/bin/sh\necho 'QEMU emulator version 10.0.2'\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	alone, withOthers := 2, 2
	if Emulated(AMD64) {
		alone, withOthers = min(2, runtime.NumCPU()), min(2, Config{}.share(runtime.NumCPU()))
	}
	for name, c := range map[string]struct {
		config Config
		want   int
	}{
		"alone":       {Config{Alone: true}, alone},
		"with others": {Config{}, withOthers},
		"arm64":       {Config{Architecture: ARM64, CPUs: 3}, 3},
	} {
		if got := c.config.Processors(); got != c.want {
			t.Errorf("%s: %d processors, want %d", name, got, c.want)
		}
	}
}

func TestMachinesOfAClusterShareTheHostsProcessors(t *testing.T) {
	for ofHost, want := range map[int]int{1: 1, 2: 1, 7: 1, 8: 2, 16: 4} {
		if got := (Config{}).share(ofHost); got != want {
			t.Errorf("a machine gets %d of %d processors, want %d", got, ofHost, want)
		}
	}
}
