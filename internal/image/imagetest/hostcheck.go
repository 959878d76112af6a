package imagetest

import (
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Hostcheck returns the path of the hostcheck that tests bake into their images. They must not change the file.
func Hostcheck(t testing.TB) string {
	t.Helper()
	return tooltest.Program(t, "hostcheck")
}
