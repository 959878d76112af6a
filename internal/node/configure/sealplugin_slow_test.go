//go:build slow

package configure_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// OpenBao unseals itself with a seal that is a plugin of the image.
func TestServerUnsealsWithPlugin(t *testing.T) {
	binary := servertest.Binary(t, servertest.OpenBao)
	if out, err := exec.Command("../../../tools/build", "openbao-awskms").CombinedOutput(); err != nil {
		t.Fatalf("tools/build openbao-awskms: %v\n%s", err, out)
	}
	program, err := exec.Command("../../../tools/build", "--path", "openbao-awskms").Output()
	if err != nil {
		t.Fatal(err)
	}
	seal := beginAWS(t, binary)
	seal.plugin = strings.TrimSpace(string(program))
	unsealsByItself(t, openbao, binary, seal)
}
