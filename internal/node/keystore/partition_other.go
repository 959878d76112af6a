//go:build !linux

package keystore

func uncache(string) {}
