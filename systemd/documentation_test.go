package systemd_test

import (
	"io/fs"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/systemd"
)

// `systemctl status` prints where a unit is documented. Images outlive the paths of pages, so all units name the index.
func TestUnitsNameTheManual(t *testing.T) {
	page := regexp.MustCompile(`(?m)^Documentation=.*?https://github\.com/strongroom/strongroom/blob/main/(\S+)`)
	found := 0
	err := fs.WalkDir(systemd.Files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := fs.ReadFile(systemd.Files, name)
		if err != nil {
			return err
		}
		for _, m := range page.FindAllSubmatch(content, -1) {
			found++
			if string(m[1]) != "docs/README.md" {
				t.Errorf("%s names %s, want docs/README.md", name, m[1])
			}
		}
		return nil
	})
	if err != nil || found < 20 {
		t.Errorf("%d pages, %v", found, err)
	}
}
