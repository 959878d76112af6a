//go:build !linux

package secrets

func uncache(string) {}
