package qemu

import (
	"github.com/strongroom/strongroom/internal/image/secureboot/ovmf"
)

// SecureBoot has the firmware enforce Secure Boot with these keys enrolled.
type SecureBoot = ovmf.Keys

// This build of OVMF writes its variables in system management mode only, which the guest's kernel cannot enter.
const firmwareCodeSecure = "/usr/share/OVMF/OVMF_CODE_4M.secboot.fd"

// enrol adds the keys of Secure Boot to an empty variable store.
func (c Config) enrol(empty []byte) ([]byte, error) {
	store, err := ovmf.NewStore(empty)
	if err != nil {
		return nil, err
	}
	store.Enrol(*c.SecureBoot)
	return store.Bytes()
}
