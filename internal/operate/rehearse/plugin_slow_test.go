//go:build slow

package rehearse

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/release"
)

func TestRealOpenBaoRestoredWithItsSealPlugin(t *testing.T) {
	program(t, "openbao")
	path := strings.TrimSpace(string(must.Get(exec.Command("../../../tools/build", "--path", "openbao-awskms").Output())))
	plugin := must.Get(os.ReadFile(path))
	seal := fakeKMS(t)
	declaration := fmt.Sprintf("plugin_directory = %q\nplugin \"kms\" \"awskms\" {\ncommand = %q\nsha256sum = %q\n}\n",
		filepath.Dir(path), filepath.Base(path), digest.Bytes(plugin))
	b := backedUp(t, "openbao", declaration+seal)
	imageWith := func(content []byte) SealPlugins {
		return func(_ context.Context, _ string, w io.Writer) error {
			_, err := w.Write(content)
			return err
		}
	}

	var version release.Version
	t.Run("from the image", func(t *testing.T) {
		o := b.options(t, seal)
		o.SealPlugins = imageWith(plugin)
		o.Directory = filepath.Join(o.Directory, strings.Repeat("too-long-for-a-socket", 6))
		must.NoError(t, os.Mkdir(o.Directory, 0o700))
		r, err := Run(t.Context(), o)
		if err != nil || r.ClusterID != b.cluster || r.Canary == "" {
			t.Fatalf("%+v, %v", r, err)
		}
		version, _ = release.Parse(r.Version)
		leftNothing(t, o)
		for _, process := range must.Get(filepath.Glob("/proc/[0-9]*/exe")) {
			if running, _ := os.Readlink(process); strings.HasPrefix(running, o.Directory) {
				t.Errorf("%s still runs", running)
			}
		}
	})
	t.Run("the configuration's own comes first", func(t *testing.T) {
		o := b.options(t, declaration+seal)
		o.SealPlugins = imageWith([]byte("for another computer"))
		if r, err := Run(t.Context(), o); err != nil || r.ClusterID != b.cluster {
			t.Errorf("%+v, %v", r, err)
		}
	})
	t.Run("it does not start", func(t *testing.T) {
		o := b.options(t, seal)
		o.SealPlugins = imageWith([]byte("for another computer"))
		r, err := Run(t.Context(), o)
		if !errors.Is(err, ErrNoPlugin) || !strings.Contains(err.Error(), "plugin does not start") || !r.At.IsZero() {
			t.Errorf("%+v, %v; want the plugin as the cause, and no word about the backup", r, err)
		}
	})
	t.Run("it is missing", func(t *testing.T) {
		o := b.options(t, seal)
		o.SealPlugins = PluginsOfImage(t.TempDir())
		r, err := Run(t.Context(), o)
		if !release.SealPlugins.In(version) {
			must.NoError(t, err) // The seal is built in.
			return
		}
		if !errors.Is(err, ErrNoPlugin) || !strings.Contains(hints.Render(err), "needs a plugin for the seal awskms: read the image") || !r.At.IsZero() {
			t.Errorf("%+v, %v; want the plugin as the cause, and no word about the backup", r, err)
		}
	})
}

// fakeKMS returns the stanza of a seal whose credentials and CA are in the environment, as those of a login are.
func fakeKMS(t *testing.T) string {
	ca := certtest.NewCA(t, certtest.Today())
	kms := nodetest.NewKMS(t, ca, "localhost")
	bundle := filepath.Join(t.TempDir(), "ca.pem")
	must.NoError(t, os.WriteFile(bundle, ca.PEM, 0o600))
	t.Setenv("SSL_CERT_FILE", bundle)
	t.Setenv("AWS_CA_BUNDLE", bundle)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	for variable, credential := range map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_SESSION_TOKEN": "session"} {
		t.Setenv(variable, strings.TrimSpace(kms.Credentials["strongroom.seal."+credential]))
	}
	endpoint := strings.Replace(kms.URL, "127.0.0.1", "localhost", 1)
	return fmt.Sprintf("seal \"awskms\" {\nkms_key_id = \"alias/unseal\"\nregion = \"eu-central-1\"\nendpoint = %q\n}\n", endpoint)
}
