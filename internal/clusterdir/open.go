package clusterdir

import (
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Open returns the site of the only platform whose files are in the directory.
func (d Directory) Open(platforms []Platform) (Provider, error) {
	const hint = "name a directory that imagebuild init has written"
	if _, err := os.Stat(d.Path(KeysDir)); err != nil {
		return nil, hints.With(fmt.Errorf("%s is not the directory of a cluster: %w", d, err), hint)
	}
	var found Platform
	var names []string
	for _, p := range platforms {
		if p.Recognizes(d) {
			found = p
			names = append(names, p.Name())
		}
	}
	switch len(names) {
	case 0:
		return nil, hints.With(fmt.Errorf("%s contains neither an inventory nor a Terraform configuration", d), hint)
	case 1:
		return found.Open(d)
	}
	return nil, hints.With(fmt.Errorf("%s contains the files of several platforms: %s", d, strings.Join(names, ", ")),
		"move the files that you do not use out of the directory")
}
