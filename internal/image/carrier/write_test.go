package carrier

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var seedKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func withSeedKey(m *image.Result) {
	m.Parameters["seed_keys"] = string(must.Get(signature.PublicPEM(seedKey.Public())))
}

func withSecureBoot(m *image.Result) { m.Beside = []image.SideFile{{Name: "secure-boot/db.cer"}} }

func writeSeed(t *testing.T, key crypto.Signer, credentials map[string][]byte) string {
	files := map[string][]byte{seed.Config: []byte(`cluster { name = "prod" }`)}
	maps.Copy(files, credentials)
	path := filepath.Join(t.TempDir(), "seed.iso")
	must.NoError(t, os.WriteFile(path, must.Get(seed.Image(files, key)), 0o600))
	return path
}

func TestMistakesAreNamedAndNothingIsWritten(t *testing.T) {
	seeded := func(credentials map[string][]byte) func(*Config) {
		return func(c *Config) { c.Seed = writeSeed(t, nil, credentials) }
	}
	for _, test := range []struct {
		want     string
		manifest func(*image.Result)
		config   func(*Config)
	}{
		{want: "--url:", config: func(c *Config) { c.URL = "srv.example/node" }},
		{want: "--url:", config: func(c *Config) { c.URL = "https://srv.example/it's" }},
		{want: "--url:", config: func(c *Config) { c.URL = "https://user:secret@srv.example/" }},
		{want: "--disk: invalid disk selector", config: func(c *Config) { c.Disk = "/dev/sda" }},
		{want: "--disk: an empty disk has no label", config: func(c *Config) { c.Disk = "label:data" }},
		{want: "--callback:", config: func(c *Config) { c.Callback = "<%= foreman_url('built') %>" }},
		{want: "--callback:", config: func(c *Config) { c.Callback = "https://srv.example/\n%end" }},
		{want: "--ca:", config: func(c *Config) { c.CA = strings.Repeat("A\n", maxCA) }},
		{want: "no image at", config: func(c *Config) { c.Image = t.TempDir() }},
		{want: "inside the bake", config: func(c *Config) { c.Output = filepath.Join(c.Image, "a/b") }},
		{want: "is not the manifest of an image", manifest: func(m *image.Result) { m.RootHash = "" }},
		{want: "is not the manifest of an image", manifest: func(m *image.Result) { m.Partitions = nil }},
		{want: "is for containers", manifest: func(m *image.Result) { m.Profile = "vault/container" }},
		{want: "does not manage", manifest: func(m *image.Result) { m.FeatureLevel = feature.Oldest - 1 }},
		{want: "has no disk", manifest: func(m *image.Result) { m.Files = m.Files[:1] }},
		{want: "as in the manifest", manifest: func(m *image.Result) { m.Files[1].SHA256 = rootHash }},
		{want: "is not a seed", config: func(c *Config) { c.Seed = filepath.Join(c.Image, image.ManifestName) }},
		{want: "is larger than 2 MiB", config: func(c *Config) { c.Seed = filepath.Join(c.Image, "disk.raw") }},
		{want: "contains strongroom.seal.token,", config: seeded(map[string][]byte{"strongroom.seal.token": []byte("x")})},
		{want: "contains user-data,", config: seeded(map[string][]byte{"user-data": []byte("x")})},
		{want: "contains strongroom.tls.crt,", config: seeded(map[string][]byte{"strongroom.tls.crt": []byte("-----END PRIVATE KEY-----")})},
		{want: "it is not signed", manifest: withSeedKey, config: seeded(nil)},
		{want: "reads only signed seeds", manifest: withSecureBoot, config: seeded(nil)},
	} {
		c := newConfig(t, test.manifest)
		if test.config != nil {
			test.config(&c)
		}
		_, err := Write(t.Context(), c)
		if err == nil || !strings.Contains(hints.Render(err), test.want) || strings.Contains(hints.Render(err), "secret@") {
			t.Errorf("got %v, want %q", err, test.want)
		}
		if _, err := os.Stat(c.Output); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the output exists", test.want)
		}
	}
}

func TestResultSaysWhatTheMachinesLack(t *testing.T) {
	c := newConfig(t, nil)
	if got := must.Get(Write(t.Context(), c)); got != (Result{Title: "strongroom 1.0.0"}) {
		t.Errorf("got %+v", got)
	}
	c = newConfig(t, func(m *image.Result) {
		withSeedKey(m)
		withSecureBoot(m)
		m.Slots = &image.SlotsResult{}
	})
	c.Seed = writeSeed(t, seedKey, map[string][]byte{"strongroom.tls.ca": []byte("a certificate")})
	if got := must.Get(Write(t.Context(), c)); !got.Configurable || !got.Upgradable {
		t.Errorf("got %+v", got)
	}
}

func TestItsAnswerFilesAreRecognised(t *testing.T) {
	c := newConfig(t, nil)
	must.Get(Write(t.Context(), c))
	for name, want := range map[string]bool{Kickstart: true, Preseed: true, Autoinstall: true, metaData: false} {
		if got := InstallsAnImage([]byte(read(t, c.Output, name))); got != want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestACopyOfAnEarlierSectionFindsItsDownloads(t *testing.T) {
	first, second := newConfig(t, nil), newConfig(t, nil)
	second.Output = first.Output
	must.Get(Write(t.Context(), first))
	before := map[string]string{}
	for _, entry := range must.Get(os.ReadDir(first.Output)) {
		before[entry.Name()] = read(t, first.Output, entry.Name())
	}
	must.Get(Write(t.Context(), second))
	for name, content := range before {
		isAnswerFile := name == Kickstart || name == Preseed || name == Autoinstall
		if changed := read(t, first.Output, name) != content; changed != isAnswerFile {
			t.Errorf("%s: changed is %v", name, changed)
		}
	}
}
