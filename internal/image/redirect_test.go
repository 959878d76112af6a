package image

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"debug/pe"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/image/measure/measuretest"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func newBootSigner(t *testing.T) *secureboot.Identity {
	key := must.Get(rsa.GenerateKey(rand.Reader, 2048))
	signer := must.Get(secureboot.New(key, secureboottest.Certificate(t, key)))
	return &signer
}

// installerBundle has a command line of the given length.
func installerBundle(t *testing.T, signer *secureboot.Identity, length int) string {
	dir := t.TempDir()
	hash := digest.Bytes(nil)
	order := install.Order{URL: "https://10.0.0.5:8443/disk.img", Image: install.Image{SHA256: hash, Size: 2 << 20, Disk: 4 << 20}}
	line := onScreen + "roothash=" + hash + " " + order.Arguments() + " "
	m := netboot.Manifest{RootHash: hash, CommandLine: line + strings.Repeat("x", length-len(line))}
	program := measuretest.Program(measuretest.Stub("257"), measuretest.Section{Name: ".cmdline", Data: []byte(m.CommandLine)},
		measuretest.Section{Name: ".linux", Data: []byte("kernel")})
	var signed bytes.Buffer
	must.NoError(t, signer.SignProgram(&signed, bytes.NewReader(program)))
	sum := digest.Bytes(signed.Bytes())
	for _, role := range []netboot.Role{netboot.UnifiedKernel, netboot.Kernel, netboot.Initrd, netboot.Root, netboot.Disk} {
		m.Files = append(m.Files, netboot.File{Role: role, Name: netboot.NameOf(role, sum), Size: int64(signed.Len()), SHA256: sum})
		must.NoError(t, os.WriteFile(filepath.Join(dir, netboot.NameOf(role, sum)), signed.Bytes(), 0o644))
	}
	must.Get(netboot.Finish(t.Context(), dir, m, nil))
	return dir
}

func TestRedirectedInstallerIsSignedAndCallsTheOtherHost(t *testing.T) {
	signer := newBootSigner(t)
	to := t.TempDir()
	for _, length := range []int{450, 512} {
		from := installerBundle(t, signer, length)
		must.NoError(t, RedirectInstaller(t.Context(), from, to, "192.168.100.200", signer))
		before := must.Get(netboot.Verify(t.Context(), os.DirFS(from)))
		after := must.Get(netboot.Verify(t.Context(), os.DirFS(to)))
		program := must.Get(os.ReadFile(filepath.Join(to, after.File(netboot.UnifiedKernel).Name)))
		must.NoError(t, checkSignedBy(program, signer))

		want := strings.Replace(before.CommandLine, "10.0.0.5", "192.168.100.200", 1)
		if len(want) > 512 {
			want = strings.TrimPrefix(want, onScreen)
		}
		section := must.Get(pe.NewFile(bytes.NewReader(program))).Section(".cmdline")
		if got := string(must.Get(section.Data())[:section.VirtualSize]); got != want || after.CommandLine != want {
			t.Errorf("the program has %q and the manifest %q, want %q", got, after.CommandLine, want)
		}
	}
	if RedirectInstaller(t.Context(), installerBundle(t, newBootSigner(t), 450), to, "10.0.0.6", signer) == nil {
		t.Error("somebody else's installer was signed")
	}
	if RedirectInstaller(t.Context(), installerBundle(t, signer, 512), to, "2001:db8:1111:2222:3333:4444:5555:6666", signer) == nil {
		t.Error("a command line without room was accepted")
	}
}
