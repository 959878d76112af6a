package lock

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func hexDigest(c string) string { return strings.Repeat(c, 64) }

func good() File {
	return File{
		Schema: Schema, Builder: "0.1.0", Distribution: "debian/trixie", Architecture: AMD64, Snapshot: "20260131T000000Z", Epoch: 1_700_000_000,
		Requested: Requested{Builder: []string{"openssl"}, Template: []string{"tcpdump:amd64=4.99.5-2"}},
		Programs: []Program{
			{Path: "/usr/bin/hostcheck", SHA256: hexDigest("1"), Size: 1},
			{Path: "/usr/bin/vault", SHA256: hexDigest("2"), Size: 2},
		},
		Packages: []Package{
			{Name: "openssl", Version: "3.5.1-1+deb13u1", Architecture: "amd64", SHA256: hexDigest("a"), Size: 10, Archive: "debian-security", Path: "pool/updates/main/o/openssl/openssl_3.5.1-1+deb13u1_amd64.deb"},
			{Name: "tcpdump", Version: "4.99.5-2", Architecture: "amd64", SHA256: hexDigest("b"), Size: 20, Archive: "debian", Path: "pool/main/t/tcpdump/tcpdump_4.99.5-2_amd64.deb"},
			{Name: "tzdata", Version: "2026a-0", Architecture: "all", SHA256: hexDigest("c"), Size: 30, Archive: "debian", Path: "pool/main/t/tzdata/tzdata_2026a-0_all.deb"},
		},
	}
}

func TestBytes(t *testing.T) {
	golden, err := os.ReadFile("testdata/good.lock")
	if err != nil {
		t.Fatal(err)
	}
	f := good()
	slices.Reverse(f.Packages)
	slices.Reverse(f.Programs)
	if d := cmp.Diff(string(golden), string(f.Bytes())); d != "" {
		t.Error(d)
	}
	if f.Packages[0].Name != "tzdata" {
		t.Error("writing a lock sorts the caller's list")
	}
	parsed, err := Parse(golden)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(good(), parsed); d != "" {
		t.Error(d)
	}
	if parsed.Digest() != f.Digest() {
		t.Error("the order of the lists changes the digest")
	}
	if empty := (File{}).Bytes(); !bytes.Contains(empty, []byte(`"packages": []`)) {
		t.Errorf("%s", empty)
	}
}

func TestArchitecture(t *testing.T) {
	f := good()
	f.Architecture = "arm64"
	for i := range f.Packages[:2] {
		f.Packages[i].Architecture = "arm64"
	}
	parsed, err := Parse(f.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(f, parsed); d != "" {
		t.Error(d)
	}
}

func TestParseRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*File)
		want   string
	}{
		"distribution":     {func(f *File) { f.Distribution = "trixie" }, `distribution: invalid value "trixie"`},
		"image for arm64":  {func(f *File) { f.Architecture = "arm64" }, `architecture "amd64", want arm64 or all`},
		"snapshot":         {func(f *File) { f.Snapshot = "20260231T000000Z" }, `snapshot: invalid value "20260231T000000Z"`},
		"epoch":            {func(f *File) { f.Epoch = 0 }, "source_date_epoch: invalid value 0"},
		"package name":     {func(f *File) { f.Packages[0].Name = "-oDir=/" }, `packages: invalid package name "-oDir=/"`},
		"twice":            {func(f *File) { f.Packages[1].Name = "openssl" }, "duplicate package openssl"},
		"version":          {func(f *File) { f.Packages[0].Version = "1 2" }, `version "1 2"`},
		"architecture":     {func(f *File) { f.Packages[0].Architecture = "arm64" }, `architecture "arm64"`},
		"digest":           {func(f *File) { f.Packages[0].SHA256 = "abc" }, `sha256 "abc"`},
		"size":             {func(f *File) { f.Packages[0].Size = 0 }, "size 0"},
		"archive":          {func(f *File) { f.Packages[0].Archive = "../x" }, `archive "../x"`},
		"path":             {func(f *File) { f.Packages[0].Path = "pool/../../x.deb" }, `path "pool/../../x.deb"`},
		"absolute path":    {func(f *File) { f.Packages[0].Path = "/etc/x.deb" }, `path "/etc/x.deb"`},
		"asked, not here":  {func(f *File) { f.Requested.Template = []string{"strace"} }, "strace is missing in packages"},
		"asked, an option": {func(f *File) { f.Requested.Builder = []string{"--purge"} }, `asked: invalid package name "--purge"`},
		"program path":     {func(f *File) { f.Programs[0].Path = "vault" }, `programs: "vault"`},
		"program twice":    {func(f *File) { f.Programs[0].Path = "/usr/bin/vault" }, "duplicate program /usr/bin/vault"},
		"program digest":   {func(f *File) { f.Programs[0].SHA256 = "" }, `/usr/bin/hostcheck: invalid sha256 ""`},
	} {
		f := good()
		c.change(&f)
		if _, err := Parse(f.Bytes()); err == nil || !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	f := good()
	f.Epoch, f.Distribution = -1, ""
	if _, err := Parse(f.Bytes()); err == nil || len(strings.Split(hints.Render(err), "\n")) != 2 {
		t.Errorf("two mistakes are reported as %v", err)
	}
	text := string(good().Bytes())
	for name, broken := range map[string]string{
		"another schema": strings.Replace(text, Schema, "strongroom.lock/v9", 1),
		"unknown field":  strings.Replace(text, `"schema"`, `"scheme": 1, "schema"`, 1),
		"something else": text + text,
		"nothing":        "",
	} {
		if _, err := Parse([]byte(broken)); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

func TestArchives(t *testing.T) {
	at := time.Date(2026, 1, 30, 12, 0, 0, 0, time.UTC)
	f := good()
	f.Archives = []Archive{{Suite: "trixie-security", Updated: at, ValidUntil: at.AddDate(0, 0, 7)}, {Suite: "trixie", Updated: at}}
	text := f.Bytes()
	if !bytes.Contains(text, []byte(`"valid_until": "2026-02-06T12:00:00Z"`)) || bytes.Count(text, []byte("valid_until")) != 1 {
		t.Errorf("%s", text)
	}
	parsed, err := Parse(text)
	if err != nil || parsed.Archives[0].Suite != "trixie" || !parsed.HasSecurityUpdates() {
		t.Errorf("%v, %v", parsed.Archives, err)
	}
	// As editors on Windows save it.
	if again, err := Parse([]byte("\ufeff" + strings.ReplaceAll(string(text), "\n", "\r\n"))); err != nil || again.Digest() != parsed.Digest() {
		t.Errorf("another lock: %v", err)
	}
	if changes := Diff(good(), f); len(changes) > 0 {
		t.Errorf("the dates of the archives are a change: %v", changes)
	}
	f.Archives[0].Suite = "../x"
	if _, err := Parse(f.Bytes()); err == nil {
		t.Error("an invalid suite was read")
	}
	f = good()
	f.Packages = f.Packages[1:]
	if !good().HasSecurityUpdates() || f.HasSecurityUpdates() {
		t.Error("a lock of an earlier version tells its security updates by its packages")
	}
}

func TestReadAndWrite(t *testing.T) {
	path := filepath.Join(t.TempDir(), Name)
	if _, err := Read(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a lock that is not there: %v", err)
	}
	if err := good().Write(path); err != nil {
		t.Fatal(err)
	}
	f, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(good(), f); d != "" {
		t.Error(d)
	}
	if err := os.WriteFile(path, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(path); err == nil || !strings.HasPrefix(err.Error(), path+": ") {
		t.Errorf("the error does not name the file: %v", err)
	}
}

func TestDiff(t *testing.T) {
	if changes := Diff(good(), good()); len(changes) != 0 || Summary(changes) != "no changes" {
		t.Errorf("a lock differs from itself: %v", changes)
	}
	now := good()
	now.Builder, now.Snapshot = "0.2.0", "20260201T000000Z" // do not count
	now.Packages[0].Version = "3.5.10-1"
	now.Packages[1] = Package{Name: "strace", Version: "6.13+ds-1", Architecture: "amd64", SHA256: hexDigest("d"), Size: 1, Archive: "debian", Path: "pool/main/s/strace.deb"}
	now.Packages[2].SHA256 = hexDigest("e")
	now.Requested.Template = []string{"strace"}
	now.Programs[1].SHA256 = hexDigest("3")
	now.Programs[0].Path = "/usr/bin/agent"
	now.Epoch++
	changes := Diff(good(), now)
	var got []string
	for _, c := range changes {
		got = append(got, strings.ReplaceAll(c.String(), hexDigest("c")[:60], "…"))
	}
	want := []string{
		"added      strace 6.13+ds-1",
		"removed    tcpdump 4.99.5-2",
		"upgraded   openssl 3.5.1-1+deb13u1 -> 3.5.10-1",
		"rebuilt    tzdata sha256 …cccc -> " + hexDigest("e"),
		"removed    /usr/bin/hostcheck sha256 " + hexDigest("1"),
		"changed    /usr/bin/vault sha256 " + hexDigest("2") + " -> " + hexDigest("3"),
		"added      /usr/bin/agent sha256 " + hexDigest("1"),
		"changed    source_date_epoch 1700000000 (2023-11-14) -> 1700000001 (2023-11-14)",
		"removed    requested by the template: tcpdump:amd64=4.99.5-2",
		"added      requested by the template: strace",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if got, want := Summary(changes), "3 added, 3 removed, 1 upgraded, 1 rebuilt, 2 changed"; got != want {
		t.Errorf("summary %q, want %q", got, want)
	}
	if back := Diff(now, good()); !slices.ContainsFunc(back, func(c Change) bool { return c.Kind == Downgraded && c.Name == "openssl" }) {
		t.Errorf("the way back is no downgrade: %v", back)
	}
}

// BenchmarkLock reads and compares a lock with ten times the packages of an image.
func BenchmarkLock(b *testing.B) {
	f := good()
	for i := range 1800 {
		f.Packages = append(f.Packages, Package{Name: fmt.Sprintf("package%d", i), Version: "1.0-1", Architecture: "amd64", SHA256: hexDigest("f"), Size: 1, Archive: "debian", Path: "pool/main/p/p.deb"})
	}
	text := f.Bytes()
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		parsed, err := Parse(text)
		if err != nil || len(Diff(parsed, f)) > 0 {
			b.Fatal(err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(good().Bytes())
	f.Add([]byte(`{"schema":"strongroom.lock/v1","packages":null}`))
	f.Add(File{Schema: Schema, Distribution: "a/b", Snapshot: "20260131T000000Z", Epoch: 1}.Bytes())
	f.Fuzz(func(t *testing.T, text []byte) {
		parsed, err := Parse(text)
		if err != nil {
			return
		}
		again, err := Parse(parsed.Bytes())
		if err != nil {
			t.Fatalf("what was written cannot be read: %v", err)
		}
		if changes := Diff(parsed, again); len(changes) > 0 || !bytes.Equal(parsed.Bytes(), again.Bytes()) {
			t.Fatalf("another lock was read back: %v", changes)
		}
	})
}
