package conventions

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// ownEncoding lists the files that write JSON durably without a stored.Format, each with its reason.
var ownEncoding = map[string]string{
	"internal/base/stored/stored.go":               "it is the implementation",
	"internal/cluster/bootstrap/report.go":         "the report states its schema, and is never read back",
	"internal/cluster/raftdata/directory_linux.go": "peers.json is the server's format",
	"internal/image/cache.go":                      "the JSON is only hashed",
	"internal/node/configure/files.go":             "its files are in /run, and end with the boot",
}

func TestDurableJSONHasAStoredFormat(t *testing.T) {
	encodes := regexp.MustCompile(`json\.(Marshal|NewEncoder)`)
	persists := regexp.MustCompile(`atomicfile\.Durable|writeDurably\(|WriteSecret\(|keystore\.Store`)
	forTests := regexp.MustCompile(`_test\.go$|test/|/testkit/|/testdata/`)
	project := os.DirFS("../..")
	check := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || forTests.MatchString(name) {
			return err
		}
		source, err := fs.ReadFile(project, name)
		if encodes.Match(source) && persists.Match(source) && ownEncoding[name] == "" {
			t.Errorf("%s stores JSON by hand: use internal/base/stored, or add the reason to ownEncoding", name)
		}
		return err
	}
	for _, top := range []string{"cmd", "internal"} {
		must.NoError(t, fs.WalkDir(project, top, check))
	}
}
