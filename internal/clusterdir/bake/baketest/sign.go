package baketest

import (
	"context"
	"crypto"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Sign adds the statement to the image that a stand-in for Packer has left in a directory. up keeps no image without one.
func Sign(dir clusterdir.Directory, key crypto.Signer) {
	folder := dir.Path(clusterdir.ImageDir)
	files := os.DirFS(folder)
	var manifest image.Result
	must.Do(json.Unmarshal(must.Get(fs.ReadFile(files, image.ManifestName)), &manifest))
	empty := digest.Bytes(nil)
	s := statement.Statement{Predicate: statement.Predicate{Name: "strongroom", Version: manifest.Version, RootHash: manifest.RootHash,
		Baseline: empty, Report: empty, SBOMs: map[string]string{"none": empty}, Time: time.Unix(1, 0).UTC()}}
	must.Do(fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && name != statement.FileName {
			content := must.Get(fs.ReadFile(files, name))
			s.Subjects = append(s.Subjects, statement.Subject{Name: name, SHA256: digest.Bytes(content), Size: int64(len(content))})
		}
		return err
	}))
	must.Do(os.WriteFile(filepath.Join(folder, statement.FileName), must.Get(statement.Sign(context.Background(), s, key)), 0o644))
}
