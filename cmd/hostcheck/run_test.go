package main

import (
	"os"
	"testing"

	"github.com/prometheus/procfs"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// The check of a running program does not read again what was hashed by its path.
func TestHashAhead(t *testing.T) {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	digests := &host.Digests{}
	hashAhead(digests, program)

	h, err := host.Live(host.LiveOptions{Digests: digests})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	before := bytesRead(t)
	if _, err := h.ExecutableDigest(os.Getpid()); err != nil {
		t.Fatal(err)
	}
	if n := bytesRead(t) - before; n > 1<<20 {
		t.Errorf("the check has read %d bytes", n)
	}
}

func bytesRead(t *testing.T) uint64 {
	t.Helper()
	self, err := procfs.Self()
	if err != nil {
		t.Fatal(err)
	}
	counters, err := self.IO()
	if err != nil {
		t.Fatal(err)
	}
	return counters.RChar
}
