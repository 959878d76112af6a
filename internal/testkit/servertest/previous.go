package servertest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Previous returns a program of the release line before the tested one: the user's, the official one, or that of
// conda-forge. It skips the test without any.
func Previous(t testing.TB, product string) string {
	t.Helper()
	variable := strings.ToUpper(product) + "_PREVIOUS_BINARY"
	if program := os.Getenv(variable); program != "" {
		return program
	}
	version := previousVersion(product)
	program := filepath.Join(t.TempDir(), product)
	var failures []byte
	for _, source := range []string{"official", "conda"} {
		tool := filepath.Join(tooltest.Root(t), "tools", source)
		out, err := exec.CommandContext(t.Context(), tool, product, version, program).CombinedOutput()
		if err == nil {
			return program
		}
		failures = append(failures, out...)
	}
	t.Skipf("SKIPPED, NOTHING WAS PROVEN: %s is not set, and %s %s cannot be downloaded: %s", variable, product, version, failures)
	return ""
}

func previousVersion(product string) string {
	switch {
	case product == "openbao":
		return "2.5.5"
	case IsMinimal(os.Getenv(Vault)):
		return "1.20.4"
	}
	return "1.21.4"
}
