package installerfs

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cavaliergopher/cpio"
	"github.com/klauspost/compress/zstd"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	card   = "usr/lib/modules/6.1/kernel/drivers/net/ethernet/card.ko.xz"
	helper = "usr/lib/modules/6.1/kernel/lib/helper.ko"
	sound  = "usr/lib/modules/6.1/kernel/sound/sound.ko.xz"
)

func link(target string) *fstest.MapFile {
	return &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte(target)}
}

func tree() fstest.MapFS {
	files := fstest.MapFS{
		"usr/lib/modules/6.1/modules.dep": {Data: []byte("kernel/drivers/net/ethernet/card.ko.xz: kernel/lib/helper.ko\n" +
			"kernel/drivers/scsi/removed.ko.xz:\nkernel/sound/sound.ko.xz:\n")},
	}
	for _, name := range append([]string{card, helper, sound, "usr/bin/kmod", "usr/bin/vault", "etc/shadow",
		"usr/lib/firmware/card/v2.bin", "usr/lib/firmware/wifi.bin", "usr/lib/firmware/cxgb4/t5-config.txt",
		"usr/lib/systemd/system/vault.service",
		"usr/lib/systemd/system/nftables.service.d/own.conf"}, required...) {
		files[name] = &fstest.MapFile{}
	}
	files["bin"] = link("usr/bin")
	files["usr/sbin/modprobe"] = link("/bin/kmod")
	files["etc/resolv.conf"] = link("../run/resolv.conf")
	files["usr/lib/firmware/card/current.bin"] = link("v2.bin")
	return files
}

func selectFrom(files fs.FS) (*Selection, error) {
	firmware := func([]string) ([]string, error) { return []string{"card/current.bin", "absent/x.bin"}, nil }
	return Select(Image{Files: files, Release: "6.1", Triplet: "any", Firmware: firmware})
}

func namesIn(t *testing.T, archive io.Reader) (names []string) {
	for r := cpio.NewReader(archive); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return names
		}
		must.NoError(t, err)
		names = append(names, header.Name)
	}
}

func TestTheInstallerContainsWhatItsFilesNeedAndNothingElse(t *testing.T) {
	s, err := selectFrom(tree())
	must.NoError(t, err)
	var first, second bytes.Buffer
	must.NoError(t, s.Write(t.Context(), &first, &second))
	unpacked, err := zstd.NewReader(&first)
	must.NoError(t, err)
	defer unpacked.Close()
	names := namesIn(t, unpacked)
	for name, want := range map[string]bool{
		"init": true, "bin": true, "usr/bin/kmod": true, "etc/resolv.conf": true, helper: true, path.Dir(card): true,
		"usr/lib/firmware/card/v2.bin": true, "usr/lib/systemd/system/nftables.service.d/own.conf": true,
		"usr/bin/vault": false, "etc/shadow": false, "usr/lib/firmware/wifi.bin": false,
		"usr/lib/systemd/system/vault.service": false, "usr/lib/firmware/cxgb4/t5-config.txt": true,
	} {
		if slices.Contains(names, name) != want {
			t.Errorf("%s is contained: %t", name, !want)
		}
	}
	if got := namesIn(t, &second); !slices.Equal(got, []string{card}) {
		t.Errorf("the second archive contains %q", got)
	}
}

func TestTheBakeNamesWhatTheInstallerLacks(t *testing.T) {
	dynamic, err := os.ReadFile("/bin/sh")
	must.NoError(t, err)
	for want, file := range map[string]*fstest.MapFile{
		"the installer needs /usr/sbin/nft": link("gone"),
		"too many symbolic links":           link("nft"),
		"needs the library lib":             {Mode: 0o755, Data: dynamic},
	} {
		files := tree()
		files["usr/sbin/nft"] = file
		if _, err := selectFrom(files); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
