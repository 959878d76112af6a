package datadisk

import (
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/text"
)

// Releases up to 0.2.0 called the definition of the data partition 50-SERVER.conf, and so put the partition first.
const (
	dataFirst  = "50-"
	comesFirst = "the data partition comes first on this disk: see imagebuild help partitions"
)

// keepDataFirst gives the definition at path its old name, if the partition is the first one or a provisioner uses that name.
func (d definitions) keepDataFirst(root, path, name string, isFirst bool) (string, error) {
	replaced, amended := d.customized(root, dataFirst+name)
	switch {
	case replaced:
		return "the image has its own " + dataFirst + name + ", which puts the data partition first", d.write(root, file{dataLast + name, ""})
	case amended, isFirst:
		content, err := text.ReadFile(path)
		if err != nil {
			return "", err
		}
		return comesFirst, d.write(root, file{dataLast + name, ""}, file{dataFirst + name, string(content)})
	}
	return "", nil
}

// customized reports whether a provisioner has replaced a definition that is empty in our overlay, or has added drop-ins for it.
func (d definitions) customized(root, name string) (replaced, amended bool) {
	for _, dir := range d.sources {
		path := filepath.Join(root, dir, name)
		if info, err := os.Stat(path); err == nil && info.Size() > 0 {
			replaced = true
		}
		if _, err := os.Stat(path + ".d"); err == nil {
			amended = true
		}
	}
	return replaced, amended
}
