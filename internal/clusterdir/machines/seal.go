package machines

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/node"
)

// keyOptions select the key of a seal. The other options say how a server logs in, and may change at any time.
var keyOptions = []string{"address", "crypto_key", "current_key_id", "key_id", "key_label", "key_name", "key_ring", "kms_key_id",
	"mount_path", "namespace", "project", "region", "token_label", "vault_name"}

// seal names each seal that a machine has.
func (s *Inventory) seal() string {
	var seals []string
	for _, m := range s.Written.Machines {
		seals = append(seals, describeSeal(m.Config.Seal))
	}
	slices.Sort(seals)
	return strings.Join(slices.Compact(seals), " and ")
}

// describeSeal must keep its wording, because records contain it.
func describeSeal(seal node.Seal) string {
	words := []string{seal.Type}
	for _, name := range keyOptions {
		if value := seal.Options[name]; value != "" {
			words = append(words, name+"="+value)
		}
	}
	if seal.Previous != nil {
		words = append(words, "after", describeSeal(*seal.Previous))
	}
	return strings.Join(words, " ")
}
