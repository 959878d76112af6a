package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// sparseDisk makes a file that is larger than any that users write.
func sparseDisk(t *testing.T, name string) string {
	t.Helper()
	if err := os.WriteFile(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(name, 33<<20); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestSnapshotVerifyRefusesADiskAsManifest(t *testing.T) {
	archive := filepath.Join(t.TempDir(), "prod.snap.age")
	if err := os.WriteFile(archive, []byte("age-encryption.org/v1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	disk := sparseDisk(t, archive+".json")
	if code, _, stderr := cli("snapshot", "verify", archive); code == 0 || !strings.Contains(stderr, disk+": larger than 32 MiB") {
		t.Errorf("exit code %d: %.200s", code, stderr)
	}
}

func TestFleetRefusesADiskAsItsHTTPConfiguration(t *testing.T) {
	dir := t.TempDir()
	disk, config := sparseDisk(t, filepath.Join(dir, "disk.raw")), filepath.Join(dir, "http.yaml")
	refused := func(what, name string) {
		// The address is invalid, so that nothing is ever asked.
		if code, _, stderr := cli("fleet", "--prometheus", "none", "--http-config", name); code == 0 || !strings.Contains(stderr, disk+": larger than 32 MiB") {
			t.Errorf("%s: exit code %d: %.200s", what, code, stderr)
		}
	}
	refused("the file itself", disk)
	for _, text := range []string{
		"tls_config: {ca_file: disk.raw}", "basic_auth: {username: u, password_file: disk.raw}", "bearer_token_file: disk.raw",
		"authorization: {credentials_file: disk.raw}", "http_headers: {X-Tenant: {files: [disk.raw]}}",
	} {
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		refused(text, config)
	}
}
