package install_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestCarriedInstallationRefusesFirmwareThatWouldNotBootTheImage(t *testing.T) {
	for _, test := range []struct {
		secureBoot string // the variable's value; empty for BIOS
		signed     bool
		want       string
	}{
		{"", false, "has booted by BIOS"},
		{"\x01", false, "enforces Secure Boot"},
		{"\x01", true, ""},
		{"\x00", false, ""},
	} {
		root := t.TempDir()
		if test.secureBoot != "" {
			dir := filepath.Join(root, "sys/firmware/efi/efivars")
			must.NoError(t, os.MkdirAll(dir, 0o755))
			variable := filepath.Join(dir, "SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c")
			must.NoError(t, os.WriteFile(variable, []byte("\x06\x00\x00\x00"+test.secureBoot), 0o644))
		}
		err := install.Carried{Signed: test.signed}.CheckFirmware(root)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(hints.Render(err), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestTheBackupOfAPartitionTableCountsAsData(t *testing.T) {
	d := newDisk(t, 8<<20)
	if found := install.WithBackupTable(nil, d, d.Size()); found != nil {
		t.Errorf("an empty disk has %q", found)
	}
	partition := exec.Command("/sbin/sfdisk", "-q", d.Name())
	partition.Stdin = strings.NewReader("label: gpt\nsize=1MiB\n")
	must.NoError(t, partition.Run())
	must.NoError(t, d.Zero(0, 1<<20))
	if found := install.WithBackupTable(nil, d, d.Size()); strings.TrimSpace(string(found)) != "gpt" {
		t.Errorf("found %q", found)
	}
}

func TestCarriedInstallationWritesThePackedFile(t *testing.T) {
	content, image := baked()
	var packed bytes.Buffer
	must.NoError(t, install.Pack(&packed, bytes.NewReader(content)))
	dir := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(dir, "disk.zst"), packed.Bytes(), 0o600))
	d := newDisk(t, image.Disk)
	must.NoError(t, install.Carried{Image: image, Packed: "disk.zst"}.Write(t.Context(), dir, d, quiet))
	if !bytes.Equal(d.content(t, image.Size), content) {
		t.Error("the disk differs from the image")
	}
}
