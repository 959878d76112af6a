//go:build slow

package life

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// secret matches private keys, tokens of the server, and the password of the BMCs.
var secret = regexp.MustCompile(`PRIVATE KEY-----|AGE-SECRET-KEY-|\bhvs\.[\w-]{24}|` + bmcPassword)

// requireNoSecretInClear searches all copies of the directory, and all that the commands have shown.
func (s *story) requireNoSecretInClear() {
	if found := secret.FindString(s.transcript.String()); found != "" {
		s.t.Fatalf("a command has shown %q", found)
	}
	for _, folder := range append(must.Get(filepath.Glob(s.dir+"/*/prod")), must.Get(filepath.Glob(s.dir+"/backups"))...) {
		files := os.DirFS(folder)
		must.NoError(s.t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
			// Programs contain these words, and the bake searches the image itself.
			hasPrograms := name == clusterdir.ImageDir || name == clusterdir.OutDir+"/packer"
			if hasPrograms || name == ".git" {
				return fs.SkipDir
			}
			isExempt := name == clusterdir.PrometheusFile || strings.HasSuffix(name, ".image.tar.zst") // Prometheus cannot decrypt.
			if err != nil || !entry.Type().IsRegular() || isExempt {
				return err
			}
			if found := secret.Find(must.Get(fs.ReadFile(files, name))); found != nil {
				return fmt.Errorf("%s/%s contains %q", folder, name, found)
			}
			return nil
		}))
	}
}
