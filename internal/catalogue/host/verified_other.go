//go:build !linux

package host

// VerifiedDigest finds no digest, because only Linux has dm-verity.
func VerifiedDigest(string) (sum string, ok bool) { return "", false }
