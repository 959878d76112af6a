package reconcile

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/reconcile/revision"
)

// describing are the files that say what the cluster should be.
var describing = []string{"*.hcl", "*.tf", "*.tfvars", clusterdir.TemplateDir + "/*.hcl", clusterdir.TemplateDir + "/*.lock",
	clusterdir.TemplateDir + "/*.y*ml", clusterdir.TemplateDir + "/*.pem", clusterdir.TemplateDir + "/*.txt", clusterdir.KeysDir + "/" + pki.ScopeFile}

// digestOf identifies a version of a directory, whatever its path and its line endings are.
func digestOf(dir clusterdir.Directory) (string, error) {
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

// version is this copy of the directory at one moment.
type version struct {
	revision.Copy
	digest string
}

func (o *observer) readVersion() (version, error) {
	digest, err := digestOf(o.Dir)
	if err != nil {
		return version{}, err
	}
	described, err := revision.Read(o.Run, false)
	return version{described, digest}, err
}
