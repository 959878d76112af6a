package docstest

import "strings"

// The manual has placeholders for public keys, because a valid example that stays in a reader's file would encrypt
// their backups or shares for nobody.
var publicKeys = strings.NewReplacer(
	"AGE_KEY_OF_ALICE", firstKey,
	"AGE_KEY_OF_BACKUPS", firstKey,
	"AGE_KEY_OF_RECOVERY", firstKey,
	"AGE_KEY_OF_BOB", "age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg",
	"AGE_KEY_OF_CAROL", "age1u4mafz6a9z56rc5vhn2jaccqv5st3fttmxl3q5nsvsqsws920saqs7k5u6",
	"SSH_KEY_OF_ALICE", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFvhHJ1KucCKOx+TRiFrv0w1J0dpe5KfNHXmdYjK42rn",
	"SSH_KEY_OF_CAROL", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDCr1F7FuQayOI9WKWMnE817aBDJTaEZn/4A4zGQf1ZR",
	"SSH_KEY_OF_BOB", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICBmdldg8Vu74iZ8IKZOt7OUylJctcu+2RADGZCwUgfu",
)

const firstKey = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"

// WithKeys fills in the placeholders for public keys, as a reader does. [Follow] and [Code] call it.
func WithKeys(text string) string { return publicKeys.Replace(text) }
