package vm

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/image/secureboot/ovmf"
)

// CheckFirmware reports whether [Firmware] can work on this computer.
func CheckFirmware() error {
	if _, err := os.Stat(ovmf.EmptyStore); err != nil {
		return hints.With(fmt.Errorf("cannot enrol the key for Secure Boot: %w", err), hints.Install("the firmware", "ovmf"))
	}
	return nil
}

// Firmware returns the variables of a QEMU machine that starts only what the key of the directory's image has signed. For a
// given image without such a key, they leave Secure Boot off.
func Firmware(dir clusterdir.Directory) ([]byte, error) {
	empty, err := text.ReadFile(ovmf.EmptyStore)
	if err != nil {
		return nil, err
	}
	list, err := readEnrolment(dir, "db.esl")
	if errors.Is(err, fs.ErrNotExist) && bake.IsGiven(dir) {
		return empty, nil
	}
	if err != nil {
		return nil, err
	}
	store, err := ovmf.NewStore(empty)
	if err != nil {
		return nil, err
	}
	store.Enrol(ovmf.Keys{PK: list, KEK: list, DB: list})
	return store.Bytes()
}

func readEnrolment(dir clusterdir.Directory, name string) ([]byte, error) {
	content, err := text.ReadFile(dir.Path(clusterdir.ImageDir + "/secure-boot/" + name))
	if err != nil {
		return nil, hints.With(err, "keep the block secure_boot in "+dir.Path(bake.TemplateFile))
	}
	return content, nil
}
