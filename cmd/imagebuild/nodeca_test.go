package main

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestNodeConfigCA(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, ca.PEM, 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, stderr := cli("overlay", "--node-config-ca", file, "--output", "-")
	if code != 0 {
		t.Fatal(stderr)
	}
	if got := fileIn(t, out, "usr/lib/strongroom/node-ca.pem"); !strings.Contains(got, string(ca.PEM)) {
		t.Errorf("the overlay's authorities are %q", got)
	}
	if code, out, _ := cli("controls", "--node-config-ca", file); code != 0 || !strings.Contains(out, "(certificates: 1)") || strings.Contains(out, "BEGIN") {
		t.Errorf("exit %d; the table does not say how many authorities there are:\n%s", code, out)
	}
	if code, _, stderr := cli("overlay", "--node-config-ca", "/nowhere/ca.pem"); code != 1 || !strings.Contains(stderr, "--node-config-ca: open /nowhere/ca.pem: no such file") {
		t.Errorf("exit %d: %s", code, stderr)
	}
}

func fileIn(t *testing.T, archive, name string) string {
	t.Helper()
	for r := tar.NewReader(strings.NewReader(archive)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			t.Fatalf("%s is not in the tar", name)
		}
		if err != nil {
			t.Fatal(err)
		}
		if strings.TrimPrefix(h.Name, "./") == name {
			content, err := io.ReadAll(r)
			if err != nil {
				t.Fatal(err)
			}
			return string(content)
		}
	}
}

// A node that lacks a CA certificate of the bundle cannot fetch its configuration on the day when the server gets a certificate of that CA.
func TestNodeConfigCAReadsEveryCertificate(t *testing.T) {
	a, b := certtest.NewCA(t, certtest.Today()), certtest.NewCA(t, certtest.Today())
	file := filepath.Join(t.TempDir(), "ca.pem")
	write := func(content string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("\xef\xbb\xbf# both sites\r\n" + strings.TrimSpace(string(a.PEM)) + string(b.PEM) + string(a.PEM))
	code, out, stderr := cli("overlay", "--node-config-ca", file, "--output", "-")
	if code != 0 {
		t.Fatal(stderr)
	}
	if got := fileIn(t, out, "usr/lib/strongroom/node-ca.pem"); !strings.Contains(got, string(a.PEM)+string(b.PEM)) || strings.Count(got, "BEGIN") != 2 {
		t.Errorf("want each certificate once: %q", got)
	}
	write(string(a.PEM) + string(b.PEM[:200]))
	line := strings.Count(string(a.PEM), "\n") + 1
	if code, _, stderr := cli("overlay", "--node-config-ca", file, "--output", "-"); code != 1 || !strings.Contains(stderr, fmt.Sprintf("%s: line %d: ", file, line)) {
		t.Errorf("half a certificate: exit %d: %s", code, stderr)
	}
	server, _ := a.Issue(certtest.Today(), "node-1")
	write(string(server))
	if code, _, stderr := cli("overlay", "--node-config-ca", file, "--output", "-"); code != 1 || !strings.Contains(stderr, "--node-config-ca: "+file+": certificate 1 (") {
		t.Errorf("no CA certificate: exit %d: %s", code, stderr)
	}
}
