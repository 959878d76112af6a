package source

import (
	"errors"
	"io/fs"
	"os"
	"path"

	"github.com/strongroom/strongroom/internal/base/text"
)

// secureBoot is the state of Secure Boot; a value other than these two is the reason why it is unknown.
type secureBoot string

const (
	secureBootOn  secureBoot = "on"
	secureBootOff secureBoot = "off"
)

// secureBootVariable is defined in the UEFI specification, "Globally Defined Variables". The kernel prepends four bytes of attributes to its
// value, 1 or 0.
const secureBootVariable = "SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c"

// SecureBoot reports whether Secure Boot is on; if it is not, state is "off" or the reason why the state is unknown.
func SecureBoot(root string) (on bool, state string) {
	found := (&Sources{Root: root}).secureBoot()
	return found == secureBootOn, string(found)
}

func (s *Sources) secureBoot() secureBoot {
	firmware := s.path("/sys/firmware/efi")
	if _, err := os.Stat(firmware); errors.Is(err, fs.ErrNotExist) {
		return secureBootOff // no UEFI, no Secure Boot
	}
	variables := path.Join(firmware, "efivars")
	content, err := text.ReadFile(path.Join(variables, secureBootVariable))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		// Firmware without the variable does not support Secure Boot; an empty directory is not mounted.
		if entries, err := os.ReadDir(variables); err == nil && len(entries) > 0 {
			return secureBootOff
		}
		return "no EFI variables found"
	case err != nil:
		return secureBoot(err.Error())
	case len(content) == 5 && content[4] == 0:
		return secureBootOff
	case len(content) == 5 && content[4] == 1:
		return secureBootOn
	}
	return "invalid EFI variable SecureBoot"
}
