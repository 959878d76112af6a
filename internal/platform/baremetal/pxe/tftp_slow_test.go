//go:build slow

package pxe

import (
	"bytes"
	"crypto/rand"
	"os/exec"
	"testing"
	"testing/fstest"
)

func TestCurlFetchesMoreBlocksThanTheirNumberCanCount(t *testing.T) {
	content := make([]byte, 8*(1<<16+10))
	rand.Read(content)
	server := serveTFTP(t, fstest.MapFS{"large": {Data: content}})
	got, err := exec.CommandContext(t.Context(), "curl", "-sS", "--noproxy", "*", "--tftp-blksize", "8",
		"tftp://"+server.String()+"/large").Output()
	if err != nil || !bytes.Equal(got, content) {
		t.Errorf("got %d of %d bytes: %v", len(got), len(content), err)
	}
}
