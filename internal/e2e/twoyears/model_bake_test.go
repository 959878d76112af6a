package twoyears

import (
	"debug/elf"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/bake/baketest"
	"github.com/strongroom/strongroom/internal/clusterdir/scaffold"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// packerScript leaves only the build to the test's program, which is slower to start.
const packerScript = `#!/bin/sh
[ "$1" != build ] || exec %s bake "$@"
`

// TestMain stands in for Packer's build if [packerScript] has started this program.
func TestMain(m *testing.M) {
	if !slices.Contains(os.Args, "-machine-readable") {
		m.Run()
		return
	}
	for _, argument := range os.Args {
		if version, found := strings.CutPrefix(argument, "image_version="); found {
			bakeForModel(version)
		}
	}
}

// bakeForModel writes a signed image whose disk contains only its version. It runs in the directory of a cluster.
func bakeForModel(version string) {
	must.Do(keyfile.Start(nil))
	expected := must.Get(bake.Expected("."))
	sum := digest.Bytes([]byte(version))
	baked := image.Result{Name: "strongroom-vault", Version: version, RootHash: sum, Profile: "vault/container", Parameters: expected.Parameters,
		Files: []image.File{{Name: "disk.raw", Format: image.FormatRaw, Size: int64(len(version)), SHA256: sum}}}
	baked.FeatureLevel = feature.Current
	out := &computer{home: clusterdir.ImageDir}
	out.remove(".")
	out.write("disk.raw", version)
	out.write(image.ManifestName, string(toJSON(struct {
		Schema string `json:"schema"`
		image.Result
	}{image.ManifestSchema, baked})))
	baketest.Sign(".", must.Get(sign.OpenKey(clusterdir.SigningKey)))
}

// installStandIns returns a folder with the programs that a bake needs. It also has the test restore the working directory
// and the variables, which each command on the model sets.
func installStandIns(t *testing.T) string {
	programs := t.TempDir()
	executable := must.Get(os.ReadFile(imagetest.Program(t, elf.EM_X86_64)))
	for name, content := range map[string][]byte{
		"packer":     fmt.Appendf(nil, packerScript, hints.Quote(must.Get(os.Executable()))),
		"imagebuild": []byte("#!/bin/sh\necho imagebuild 0.1.0\n"),
		"hostcheck":  executable,
		"vault":      executable,
	} {
		must.NoError(t, os.WriteFile(filepath.Join(programs, name), content, 0o755))
	}
	t.Chdir(programs)
	t.Setenv("PATH", programs+":"+os.Getenv("PATH"))
	t.Setenv("STRONGROOM_CACHE", t.TempDir())
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", holder.IdentityVariable, nodeclient.FileVariable, nodeclient.ContextVariable} {
		t.Setenv(name, "")
	}
	return programs
}

func (m *model) prepare(c *computer, flags []string) {
	answers := map[string][]string{"server-binary": {filepath.Join(m.programs, "vault")}}
	for pair := range slices.Chunk(flags, 2) {
		name := strings.TrimPrefix(pair[0], "--")
		answers[name] = append(answers[name], pair[1])
	}
	request := scaffold.Request{Dir: "prod", Platforms: m.platforms(), Flags: answers, Identity: m.start(c, io.Discard, io.Discard).identity}
	_, err := scaffold.Init(m.t.Context(), request)
	must.NoError(m.t, err)
	c.write("prod/"+bake.LockFile, string(baketest.Lock("vault/container").Bytes()))
}

// useEmptyMirror makes a bake fail that wants other packages than those of the lock.
func useEmptyMirror(t *testing.T, template *computer) {
	mirror := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(mirror.Close)
	const file = "prod/" + bake.TemplateFile
	template.write(file, strings.Replace(template.read(file), "slots {}", fmt.Sprintf("slots {}\nmirror = %q", mirror.URL), 1))
}
