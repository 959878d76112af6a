package gpt

// RootUUIDs returns the UUIDs by which the initrd finds the root partition and its hash tree. As the Discoverable
// Partitions Specification requires, each is one half of the root hash, which must be 64 hexadecimal digits.
func RootUUIDs(rootHash string) (root, tree string) {
	return FormatUUID(rootHash[:32]), FormatUUID(rootHash[32:])
}

// FormatUUID formats the first 32 hexadecimal digits of h as a UUID. It sets no version field.
func FormatUUID(h string) string {
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:32]
}
