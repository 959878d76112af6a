package servertest

import (
	"debug/buildinfo"
	"runtime/debug"
	"slices"
	"testing"
)

// IsMinimal reports whether a program is the Vault that tools/build compiles where it can download none. That Vault
// lacks Consul's storage and most plugins.
func IsMinimal(binary string) bool {
	info, err := buildinfo.ReadFile(binary)
	return err == nil && slices.Contains(info.Settings, debug.BuildSetting{Key: "-tags", Value: "minimal"})
}

// SkipIfMinimal skips a test that needs a feature which the compiled Vault lacks.
func SkipIfMinimal(t testing.TB, binary, feature string) {
	t.Helper()
	if IsMinimal(binary) {
		t.Skipf("SKIPPED, NOTHING WAS PROVEN: this Vault lacks %s", feature)
	}
}
