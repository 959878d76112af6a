package agekey

import "filippo.io/age"

// age deprecates the keys that are not post-quantum. They remain what most people have, and what directories store.

// Generate returns a new X25519 key.
func Generate() (*age.X25519Identity, error) {
	//lint:ignore SA1019 See above.
	return age.GenerateX25519Identity()
}

// ParseX25519 parses the public half of such a key.
func ParseX25519(text string) (*age.X25519Recipient, error) {
	//lint:ignore SA1019 See above.
	return age.ParseX25519Recipient(text)
}
