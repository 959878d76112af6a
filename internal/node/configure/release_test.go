package configure_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/vault/release"
)

const gcpSeal = "seal \"gcpckms\" {\n  project = \"p\"\n  region = \"r\"\n  key_ring = \"k\"\n  crypto_key = \"c\"\n}\n"

// What a release of OpenBao refuses is an error of configure, whose reason can be read from outside. The server's own is in a log on the node.
func TestReleases(t *testing.T) {
	for name, c := range map[string]struct {
		version release.Version
		block   string
		plugin  os.FileMode // 0: not in the image
		part    string      // of the error
		config  string      // part of the server's configuration
		warning string
	}{
		"a seal that is built in":    {version: release.Version{Major: 2, Minor: 6}, block: gcpSeal, config: "seal \"gcpckms\" {"},
		"a plugin that is missing":   {version: release.Version{Major: 2, Minor: 7}, block: gcpSeal, part: "OpenBao 2.7.0 has the seal gcpckms as a plugin, which is not in the image"},
		"a plugin":                   {version: release.Version{Major: 2, Minor: 7, Patch: 3}, block: gcpSeal, plugin: 0o755, config: "plugin \"kms\" \"gcpckms\" {\n  command   = \"gcpckms\"\n  sha256sum = \"" + emptyDigest + "\"\n}"},
		"a plugin, where to find it": {version: release.Version{Major: 2, Minor: 6}, block: gcpSeal, plugin: 0o755, config: "plugin_directory = \"/usr/libexec/openbao\"\n"},
		"a plugin that nobody reads": {version: release.Version{Major: 2, Minor: 7}, block: gcpSeal, plugin: 0o711, part: "cannot read and run the seal's plugin /usr/libexec/openbao/gcpckms: its mode is 0711"},
		"no plugin for transit":      {version: release.Version{Major: 2, Minor: 7}, config: "disable_standby_reads = true"},
		"jsonx":                      {version: release.Version{Major: 2, Minor: 5}, block: "audit \"file\" {\n  format = \"jsonx\"\n}\n", part: "OpenBao 2.5.0 has no audit format jsonx"},
		"static, too early":          {version: release.Version{Major: 2, Minor: 3}, block: "seal \"static\" {\n  current_key_id = \"1\"\n  current_key = \"credential:strongroom.seal.key\"\n}\n", part: "OpenBao 2.3.0 has no seal static"},
		"newer than the table":       {version: release.Version{Major: 2, Minor: 9}, warning: "OpenBao 2.9.0 is newer than this hostcheck knows"},
		"unknown":                    {block: gcpSeal, config: "seal \"gcpckms\" {", warning: "cannot tell the version of OpenBao"},
	} {
		t.Run(name, func(t *testing.T) {
			o, _, log := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), config+c.block, "node.example"))
			if err := os.WriteFile(filepath.Join(o.Credentials, "strongroom.seal.key"), []byte(strings.Repeat("k", 32)), 0o600); err != nil {
				t.Fatal(err)
			}
			o.Server, o.Release = openbao, func(string) (release.Version, error) { return c.version, nil }
			if c.plugin != 0 {
				if err := os.MkdirAll(filepath.Join(o.Root, "usr/libexec/openbao"), 0o755); err != nil {
					t.Fatal(err)
				}
				put(t, o.Root, "usr/libexec/openbao/gcpckms", "")
				if err := os.Chmod(filepath.Join(o.Root, "usr/libexec/openbao/gcpckms"), c.plugin); err != nil {
					t.Fatal(err)
				}
			}
			_, err := configure.Run(context.Background(), o)
			if c.part != "" {
				if err == nil || !strings.Contains(hints.Render(err), c.part) || !strings.Contains(hints.Render(err), "hint: ") {
					t.Errorf("got %v, want %q and a hint", err, c.part)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := read(t, o.Root, openbao.Config); !strings.Contains(got, c.config) {
				t.Errorf("%s lacks %q:\n%s", openbao.Config, c.config, got)
			}
			if warned := strings.Contains(log.String(), "level=WARN"); warned != (c.warning != "") || !strings.Contains(log.String(), c.warning) {
				t.Errorf("want the warning %q:\n%s", c.warning, log)
			}
		})
	}
}

// emptyDigest is the SHA-256 of nothing.
const emptyDigest = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
