//go:build boot && slow

package boot

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// secrets must not occur in anything that a node leaves.
type secrets [][]byte

// add adds a secret in all its encodings.
func (s *secrets) add(secret string) {
	*s = append(*s, []byte(secret), []byte(base64.StdEncoding.EncodeToString([]byte(secret))))
	if raw, err := base64.StdEncoding.DecodeString(secret); err == nil && len(raw) > 16 {
		*s = append(*s, raw, []byte(hex.EncodeToString(raw)))
	}
}

// tokenFormats find the secrets that the test does not know, such as the root token.
var tokenFormats = []*regexp.Regexp{
	regexp.MustCompile(`hvs\.[A-Za-z0-9_-]{20,}`),
	regexp.MustCompile(`hvb\.[A-Za-z0-9_-]{20,}`),
	regexp.MustCompile(`AGE-SECRET-KEY-1[A-Z0-9]{20,}`),
}

func (s secrets) forbidIn(t *testing.T, where string, content []byte) {
	t.Helper()
	for i, secret := range s {
		if bytes.Contains(content, secret) {
			t.Errorf("secret %d is in %s", i, where)
		}
	}
	for _, format := range tokenFormats {
		if format.Match(content) {
			t.Errorf("a secret of the format %s is in %s", format, where)
		}
	}
}

// forbidInFile searches every byte of a file that is too large for the memory.
func (s secrets) forbidInFile(t *testing.T, path string) {
	t.Helper()
	const block, longestSecret = 64 << 20, 512
	file := must.Get(os.Open(path))
	defer file.Close()
	buffer := make([]byte, block+longestSecret)
	for position := int64(0); ; position += block {
		n, err := file.ReadAt(buffer, position)
		s.forbidIn(t, fmt.Sprintf("%s, from byte %d", filepath.Base(path), position), buffer[:n])
		if err == io.EOF {
			return
		}
		must.NoError(t, err)
	}
}

// forbidOnDisk searches the raw disk of a node that has run a bootstrap, and its journal, which has compressed fields.
func (s secrets) forbidOnDisk(t *testing.T, disk string) {
	t.Helper()
	s.forbidInFile(t, disk)
	state := filesOf(t, disk, "strongroom-var")
	journal := output(t, "journalctl", "--directory="+filepath.Join(state, "log/journal"), "--output=export", "--all")
	if !bytes.Contains(journal, []byte("hostcheck-bootstrap.service")) {
		t.Errorf("the journal lacks the bootstrap, and has %d bytes", len(journal))
	}
	s.forbidIn(t, "the journal", journal)

	audit := filesOf(t, disk, "strongroom-audit")
	if !bytes.Contains(must.Get(os.ReadFile(filepath.Join(audit, "audit.log"))), []byte("sys/policies/acl")) {
		t.Error("the audit log lacks the bootstrap")
	}
	cores := output(t, "find", state, audit, filesOf(t, disk, "strongroom-vault"), "-type", "f", "-name", "core*", "-not", "-name", "*.json")
	if len(cores) > 0 {
		t.Errorf("the node has left core files: %s", cores)
	}
}
