package release

import (
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/base/buildinfo"
)

// modules tell at least between which releases a program of OpenBao is, whose own build information has no version.
var modules = map[string]Version{
	"github.com/openbao/openbao":    {2, 6, 0}, // or older
	"github.com/openbao/openbao/v2": {2, 7, 0}, // or newer
}

// OfProgram reads the version of a server's program without running it. It is unknown for releases of Vault 2, whose tags do not fit its module's path.
func OfProgram(path string) (Version, error) {
	f, err := os.Open(path)
	if err != nil {
		return Version{}, fmt.Errorf("cannot read the server's version: %w", err)
	}
	defer f.Close()
	info, err := buildinfo.Read(f)
	if err != nil {
		return Version{}, fmt.Errorf("cannot read the server's version from %s: %w", path, err)
	}
	if v, ok := Parse(info.Main.Version); ok {
		return v, nil
	}
	return modules[info.Main.Path], nil
}
