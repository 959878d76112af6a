package clocktest

import (
	"bytes"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// loadSeconds follows the calls of the kernel in time.now, in Go's runtime/time_linux_amd64.s.
const loadSeconds = "\x48\x8b\x44\x24\x10" // mov rax, [rsp+16]

// withoutVDSO are the encodings of a branch there that no present kernel takes. It ends with a jump to loadSeconds, whose
// distance follows.
var withoutVDSO = []string{
	"\xb8\xe4\x00\x00\x00\x0f\x05\xbf\x01\x00\x00\x00\x48\x8d\x34\x24\xb8\xe4\x00\x00\x00\x0f\x05\xeb",
	// Before Go 1.27, as in the server's releases:
	"\x48\xc7\xc0\xe4\x00\x00\x00\x0f\x05\xbf\x01\x00\x00\x00\x48\x8d\x34\x24\x48\xc7\xc0\xe4\x00\x00\x00\x0f\x05\xeb",
}

// loadShiftedSeconds takes the place of withoutVDSO. It runs on the system's stack, where no signal handler writes.
const loadShiftedSeconds = "" +
	"\x48\x8d\xbc\x24\x70\xfe\xff\xff" + // lea rdi, [rsp-400]
	"\x6a\x3f\x58" + //                     push 63; pop rax
	"\x0f\x05" + //                         syscall: uname
	"\x48\x8b\x44\x24\xe5" + //             mov rax, [rsp-27]: the domain name begins at rdi+325, and has the mark first
	"\x48\x03\x44\x24\x10" //               add rax, [rsp+16]

// Copy writes a copy of a Go program for linux/amd64 that follows the [Clock] on which it runs.
func Copy(t testing.TB, program, target string) {
	t.Helper()
	code := must.Get(os.ReadFile(program))
	var spare []int
	var load int
	for _, branch := range withoutVDSO {
		if spare, load = findClock(code, branch); len(spare) > 0 {
			break
		}
	}
	if len(spare) != 1 {
		t.Fatalf("%s has Go's time.now for linux/amd64 %d times, want once: compare the package clocktest with its runtime", program, len(spare))
	}
	end := spare[0] + copy(code[spare[0]:], loadShiftedSeconds)
	writeJump(code, load, spare[0])
	writeJump(code, end, load+len(loadSeconds))
	must.NoError(t, atomicfile.WriteFile(target, code, 0o755))
}

// findClock returns the positions of a branch, and that of the last one's loadSeconds.
func findClock(code []byte, branch string) (spare []int, load int) {
	for at := 0; ; {
		distance := bytes.Index(code[at:], []byte(branch))
		if distance < 0 {
			return spare, load
		}
		start := at + distance
		at = start + len(branch) + 1
		if target := at + int(int8(code[at-1])); bytes.HasPrefix(code[target:], []byte(loadSeconds)) {
			spare = append(spare, start)
			load = target
		}
	}
}

func writeJump(code []byte, from, to int) { copy(code[from:], []byte{0xeb, byte(to - from - 2)}) }
