package rebind

import (
	"strconv"
	"strings"
	"testing"
)

func FuzzParseKeyslots(f *testing.F) {
	f.Add(`{"tokens": {"0": {"type": "systemd-tpm2", "keyslots": ["1"], "tpm2-pcrs": [12]}}}` + "\x00")
	f.Add(`{"tokens": {"0": {"type": "systemd-tpm2", "keyslots": ["password"]}}}`)
	f.Add(`{"tokens": {"0": {"type": "systemd-tpm2", "keyslots": ["0"]}}}`)
	f.Fuzz(func(t *testing.T, metadata string) {
		found, _ := parseKeyslots(strings.NewReader(metadata))
		for _, slot := range found.interim {
			if number, err := strconv.Atoi(slot); err != nil || number < 1 {
				t.Errorf("%q could select the recovery key's slot", slot)
			}
		}
	})
}
