package converge

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/authority"
)

// lockDirectory keeps a second run on this computer out. Where files cannot be locked, only the cluster's lock does.
func lockDirectory(dir road.Directory) (unlock func(), err error) {
	if err := os.MkdirAll(dir.Path(road.OutDir), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(dir.Path(road.OutDir+"/up.lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(file); errors.Is(err, syscall.EWOULDBLOCK) {
		file.Close()
		return nil, hints.With(fmt.Errorf("another imagebuild up is running in %s", dir), "wait until it has ended")
	}
	return func() { file.Close() }, nil
}

// describing are the files that say what the cluster should be.
var describing = []string{"*.hcl", "*.tf", "*.tfvars", road.TemplateDir + "/*.hcl", road.TemplateDir + "/*.lock",
	road.TemplateDir + "/*.y*ml", road.TemplateDir + "/*.pem", road.TemplateDir + "/*.txt", road.KeysDir + "/" + authority.ScopeFile}

// digestOf identifies a version of a directory, whatever its path and its line endings are.
func digestOf(dir road.Directory) (string, error) {
	files := os.DirFS(string(dir))
	hash := sha256.New()
	for _, pattern := range describing {
		names, _ := fs.Glob(files, pattern) // The patterns are valid.
		for _, name := range names {
			if strings.Contains("/"+name, "/.") { // It belongs to an editor or to Terraform.
				continue
			}
			content, err := os.ReadFile(dir.Path(name))
			if err != nil {
				return "", err
			}
			fmt.Fprintf(hash, "%q %s\n", name, node.Digest(content))
		}
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}
