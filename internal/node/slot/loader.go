package slot

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// OrderByName ends the os-release in the unified kernel image of an image with slots. systemd-boot orders entries by
// the last IMAGE_ID and IMAGE_VERSION there, and only then by their file names. With the same values in every image,
// the latest upgrade starts, whatever its name and version are.
const OrderByName = "IMAGE_ID=strongroom-slot\nIMAGE_VERSION=1\n"

// menuDisabled is the first systemd-boot that can ignore the keyboard.
const menuDisabled = 255

// LoaderSettings returns the content of LoaderConf for a version of systemd-boot. It names no default entry, because
// the loader would start that entry even without tries left.
func LoaderSettings(version int) string {
	timeout := "0"
	if version >= menuDisabled {
		timeout = "menu-disabled"
	}
	return "timeout " + timeout + "\neditor no\nauto-entries no\nauto-firmware no\nsecure-boot-enroll off\n"
}

// Load does the work of the boot loader for a container, which has none. It chooses an entry in the directory with the
// EFI system partition's files, uses up its try, and returns its path.
func Load(esp string) (string, error) {
	dir := filepath.Join(esp, Entries)
	files, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	var usable []entry
	for _, f := range files {
		e, ok := parseEntry(f.Name())
		if ok && !strings.HasPrefix(e.counter, "+0") {
			usable = append(usable, e)
		}
	}
	if len(usable) == 0 {
		return "", fmt.Errorf("%s has no entry that may start", dir)
	}
	chosen := slices.MaxFunc(usable, func(a, b entry) int { return cmp.Compare(a.number, b.number) })
	path := filepath.Join(dir, chosen.name())
	if chosen.counter == "" {
		return path, nil
	}
	tried := filepath.Join(dir, chosen.with(noTry).name())
	return tried, os.Rename(path, tried)
}
