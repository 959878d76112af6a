package image

import (
	"fmt"
	"log/slog"
	"path"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/verity"
	"github.com/strongroom/strongroom/internal/catalogue/packed"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestHashTreeIsMarkedOnlyIfThePackedProgramsMatchTheirList(t *testing.T) {
	const server, plugin = "/usr/bin/vault", "/usr/libexec/vault/plugin"
	for _, swapped := range []string{"", server, plugin, packed.Path} {
		a := &Assembly{log: slog.New(slog.DiscardHandler), done: stepRootFilesystem}
		a.box = must.Get(openSandbox(t.TempDir(), 16<<20, a.log))
		defer a.box.close()
		files := map[string][]byte{server: []byte("server"), plugin: []byte("plugin")}
		for name, content := range files {
			a.result.Binaries = append(a.result.Binaries, InstalledBinary{Path: name, SHA256: digest.Bytes(content)})
		}
		_, list, err := a.programList()
		must.NoError(t, err)
		files[packed.Path] = list
		for name, content := range files {
			if name == swapped {
				content = []byte("swapped")
			}
			must.NoError(t, a.box.files.MkdirAll(treeDir+path.Dir(name), 0o755))
			must.NoError(t, a.box.files.WriteFile(treeDir+name, content, 0o755))
		}
		must.NoError(t, a.box.run(a.box.command(t.Context(), rootFilesystemArgs(a.box.path(treeDir), a.box.path("root.squashfs"), 0)...)))
		must.NoError(t, padTo(a.box.files, "root.squashfs", 4*verityBlock))

		must.NoError(t, a.Verity(t.Context()))

		tree := must.Get(a.box.files.Open("root.verity"))
		defer tree.Close()
		uuid := strings.ReplaceAll(must.Get(verity.ReadSuperblock(tree)).UUID, "-", "")
		marked := uuid == fmt.Sprintf("%x", packed.VerityUUID(a.result.RootHash))
		if marked != (swapped == "") {
			t.Errorf("with %q swapped, the hash tree is marked: %v", swapped, marked)
		}
		verify := a.box.command(t.Context(), "veritysetup", "verify", a.box.path("root.squashfs"), a.box.path("root.verity"), a.result.RootHash)
		must.NoError(t, a.box.run(verify))
	}
}
