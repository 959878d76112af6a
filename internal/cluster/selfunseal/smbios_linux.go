package selfunseal

import (
	"bytes"
	"errors"
	"io/fs"

	"github.com/strongroom/strongroom/internal/base/text"
)

const smbiosPath = "/sys/firmware/dmi/tables/DMI"

// checkSMBIOS returns an error if somebody has tried to pass credentials in a way that no PCR measures. The image ignores
// them, but the attempt is a reason to leave the decision to people.
func (k *ShareStore) checkSMBIOS() error {
	tables, err := text.ReadFile(k.path(smbiosPath))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && bytes.Contains(tables, []byte("io.systemd.credential")) {
		return errors.New("the machine's SMBIOS tables contain credentials for systemd, which must be removed")
	}
	return err
}
