package ova

import (
	"archive/tar"
	"bytes"
	"encoding/xml"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

var machine = Machine{
	Name: "vault", Version: "1.4.0", RootHash: strings.Repeat("a", 64), CPUs: 2, MemoryMiB: 8192, DiskSize: 5 << 30,
}

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

func pack(t testing.TB, m Machine, vmdk []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := Write(t.Context(), &b, m, section(vmdk), time.Unix(1_700_000_000, 0)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestTarAndSha256sumAcceptTheArchive(t *testing.T) {
	archive := pack(t, machine, []byte("the disk"))
	if h, err := tar.NewReader(bytes.NewReader(archive)).Next(); err != nil || h.Format != tar.FormatUSTAR {
		t.Errorf("the first header is %+v, want USTAR: %v", h, err)
	}
	cmd := exec.Command("sh", "-c", "tar -xvf - && sha256sum --strict --check machine.mf")
	cmd.Dir, cmd.Stdin, cmd.Env = t.TempDir(), bytes.NewReader(archive), append(os.Environ(), "LC_ALL=C")
	out, err := cmd.CombinedOutput()
	want := "machine.ovf\nmachine.mf\nmachine-disk1.vmdk\nmachine.ovf: OK\nmachine-disk1.vmdk: OK\n"
	if err != nil || string(out) != want {
		t.Errorf("got %q, want %q: %v", out, want, err)
	}
}

const hostileText = "</Annotation><!-- & \"a\" ]]> {{.Name}} ü\r\n\tb "

func TestDescriptionStaysText(t *testing.T) {
	m := machine
	m.Description = hostileText
	descriptor, err := m.descriptor(1)
	if err != nil {
		t.Fatal(err)
	}
	var got struct {
		Text string `xml:"VirtualSystem>AnnotationSection>Annotation"`
	}
	if err := xml.Unmarshal(descriptor, &got); err != nil || got.Text != hostileText {
		t.Errorf("got %q, want %q: %v", got.Text, hostileText, err)
	}
	for _, m.Description = range []string{"a\x00", "\x1b[0m", "\xff", "\uffff"} {
		if _, err := m.descriptor(1); err == nil {
			t.Errorf("%q was accepted, but XML cannot represent it", m.Description)
		}
	}
}

func TestDiskRefusesADamagedArchive(t *testing.T) {
	good := pack(t, machine, []byte("content of the VMDK"))
	vmdk, err := Disk(t.Context(), section(good))
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := io.ReadAll(vmdk); string(got) != "content of the VMDK" || !Detect(good[:512]) {
		t.Errorf("the disk is %q, and Detect returns %v", got, Detect(good[:512]))
	}
	for want, archive := range map[string][]byte{
		`"machine.ovf" is`:        bytes.Replace(good, []byte("vmx-15"), []byte("vmx-14"), 1),
		`"machine-disk1.vmdk" is`: bytes.Replace(good, []byte("content of"), []byte("Content of"), 1),
		"truncated":               good[:len(good)-1530],
		"after the disk":          append(good[:len(good)-1024:len(good)-1024], good...),
	} {
		if _, err := Disk(t.Context(), section(archive)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want an error with %s", err, want)
		}
	}
}

func FuzzDisk(f *testing.F) {
	f.Add(pack(f, machine, []byte("the disk")))
	f.Fuzz(func(t *testing.T, archive []byte) {
		Detect(archive)
		vmdk, err := Disk(t.Context(), section(archive))
		if err != nil {
			return
		}
		if n, err := io.Copy(io.Discard, vmdk); err != nil || n != vmdk.Size() {
			t.Errorf("the disk has %d of %d bytes: %v", n, vmdk.Size(), err)
		}
	})
}

func BenchmarkDisk(b *testing.B) {
	archive := pack(b, machine, make([]byte, 128<<20))
	b.SetBytes(int64(len(archive)))
	for b.Loop() {
		if _, err := Disk(b.Context(), section(archive)); err != nil {
			b.Fatal(err)
		}
	}
}
