package configure

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

// writeSealSettings lets the agent name the seal's key, and lets a reload find out whether it may repair the seal.
func writeSealSettings(root string, config *node.Config, in inputs) error {
	seal := config.Seal
	if seal.Type == "" || seal.Type == "shamir" {
		return sealhealth.Settings{}.Write(root)
	}
	sum := sha256.New()
	if err := json.NewEncoder(sum).Encode([]any{seal, config.Proxy}); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(in.seal)) {
		fmt.Fprintf(sum, "%s %q\n", name, in.seal[name].Reveal())
	}
	return sealhealth.Settings{Type: seal.Type, Key: keyOf(seal.Options), Digest: fmt.Sprintf("%x", sum.Sum(nil))}.Write(root)
}

// keyOf names the key of any type of seal, and its place.
func keyOf(options map[string]string) string {
	name := cmp.Or(options["key_name"], options["kms_key_id"], options["crypto_key"], options["key_label"], options["key_id"], options["current_key_id"])
	if folder := cmp.Or(options["mount_path"], options["key_ring"]); folder != "" {
		name = path.Join(folder, name)
	}
	if place := cmp.Or(options["address"], options["vault_name"], options["project"], options["endpoint"], options["region"], options["token_label"]); place != "" {
		name += " at " + place
	}
	return name
}
