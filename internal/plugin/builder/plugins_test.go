package builder

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

type block = map[string]any

// withPlugins prepares a template with these plugin blocks, and reads its programs as the build does.
func withPlugins(t *testing.T, parameters map[string]string, blocks ...block) (*Builder, error) {
	t.Helper()
	static := programFile(t, "server")
	b, err := prepare(t, with(block{
		"vault": block{"binary": static}, "hostcheck": static, "plugin": blocks, "parameters": parameters,
	}))
	if err != nil {
		return nil, err
	}
	return b, b.hashPrograms(t.Context())
}

func programFile(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), content)
	if err := os.WriteFile(name, []byte(content), 0o755); err != nil {
		t.Fatal(err)
	}
	return name
}

func sumOf(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

func TestPluginBlocksReachTheBaselineAndTheImage(t *testing.T) {
	older, newer := programFile(t, "older"), programFile(t, "newer")
	b, err := withPlugins(t, nil,
		block{"name": "acme", "type": "secret", "source": newer, "version": "1.1.0", "sha256": strings.ToUpper(sumOf("newer"))},
		block{"name": "acme", "type": "secret", "source": older, "command": "vault-plugin-acme"},
		block{"name": "acme", "type": "auth", "source": older, "command": "vault-plugin-acme", "sha256": sumOf("older")})
	if err != nil {
		t.Fatal(err)
	}
	got, err := plugins.Of(b.plan.spec.Parameters)
	want := []plugins.Plugin{
		{Type: "auth", Name: "acme", Command: "vault-plugin-acme", SHA256: sumOf("older")},
		{Type: "secret", Name: "acme", Command: "vault-plugin-acme", SHA256: sumOf("older")},
		{Type: "secret", Name: "acme", Version: "v1.1.0", Command: "acme-v1.1.0", SHA256: sumOf("newer")},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("the baseline lists %+v, %v", got, err)
	}
	files := b.plan.spec.Binaries[2:]
	if len(files) != 2 || files[0].Path != "/usr/libexec/vault/acme-v1.1.0" || files[1].SHA256 != sumOf("older") || !files[0].Readable {
		t.Errorf("the image gets %+v", files)
	}
	if linking := b.plan.spec.Parameters["server_linking"]; linking != "static" {
		t.Errorf("server_linking is %s", linking)
	}
}

func TestDynamicPluginGetsTheLibraries(t *testing.T) {
	b, err := withPlugins(t, nil, block{"name": "cat", "type": "database", "source": "/bin/cat"})
	if err != nil || b.plan.spec.Parameters["server_linking"] != "dynamic" {
		t.Errorf("got %v, want server_linking = dynamic", err)
	}
}

func TestMistakesInPluginBlocksNameTheBlock(t *testing.T) {
	one, two := programFile(t, "one"), programFile(t, "two")
	aws := func(kind, source string) block { return block{"name": "aws", "type": kind, "source": source} }
	for want, c := range map[string]struct {
		blocks     []block
		parameters map[string]string
	}{
		`plugin "aws": source: is required`:   {blocks: []block{aws("auth", "")}},
		`plugin "aws": type: "secrets" is`:    {blocks: []block{aws("secrets", one)}},
		`plugin "aws": type: only OpenBao`:    {blocks: []block{aws("kms", one)}},
		`plugin "aws": read the binary`:       {blocks: []block{aws("auth", one+".missing")}},
		`plugin 2: name: ""`:                  {blocks: []block{aws("auth", one), {"type": "auth", "source": one}}},
		"auth aws is listed twice":            {blocks: []block{aws("auth", one), aws("auth", one)}},
		"with the file name aws: set command": {blocks: []block{aws("auth", one), aws("secret", two)}},
		`plugin "a": the SHA-256 of`:          {blocks: []block{{"name": "a", "type": "auth", "source": one, "sha256": sumOf("two")}}},
		`plugin "a": version: "latest"`:       {blocks: []block{{"name": "a", "type": "auth", "source": one, "version": "latest"}}},
		"it is set from the plugin blocks":    {parameters: map[string]string{plugins.Parameter: "auth:a::a:" + sumOf("one")}},
		"cannot load a library":               {parameters: map[string]string{plugins.LibraryParameter: "/opt/hsm.so"}},
	} {
		if _, err := withPlugins(t, c.parameters, c.blocks...); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestValidateAcceptsPluginsFromDataSources(t *testing.T) {
	unknown := block{"name": "a", "type": "auth", "source": packer.Unknown, "sha256": packer.Unknown, "version": "v" + packer.Unknown}
	if _, err := prepare(t, with(block{"plugin": []block{unknown, unknown}})); err != nil {
		t.Error(err)
	}
}
