package validate

import (
	"os"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/node"
)

// SinkVolumeIn returns [Image.SinkVolume] for the controls of a baseline.
func SinkVolumeIn(controls []control.Control) bool {
	for _, c := range controls {
		for _, r := range c.Resources {
			if mountsSinks(r.Key().String()) {
				return true
			}
		}
	}
	return false
}

// SinkVolumeOfBake returns [Image.SinkVolume] for a baked image, from the report on its files. Without that report, it
// assumes a volume, because the image's nodes check that themselves before they make any share.
func SinkVolumeOfBake(reportPath string) bool {
	document, err := readReport(reportPath)
	if err != nil {
		return true
	}
	for _, c := range document.Controls {
		for _, o := range c.Observations {
			if mountsSinks(o.Resource) {
				return true
			}
		}
	}
	return false
}

func readReport(name string) (*report.Document, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return report.ReadJSON(file)
}

// mountsSinks reports whether the resource with a key is a mount at [node.BootstrapDirectory], or the unit of one.
func mountsSinks(key string) bool {
	unit := strings.ReplaceAll(node.BootstrapDirectory[1:], "/", "-") + ".mount"
	kind, name, _ := strings.Cut(key, ":")
	return kind == "mount" && name == node.BootstrapDirectory || path.Base(name) == unit
}
