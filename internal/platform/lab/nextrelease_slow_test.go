//go:build slow

package lab

import (
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// TestUpgradeToTheNextRelease follows docs/operate/upgrade.md#upgrade-the-server.
func TestUpgradeToTheNextRelease(t *testing.T) {
	previous := servertest.Previous(t, servertest.Product().ID)
	u := install(t, emptyDisk(t))
	u.environment = append(u.environment, "PREVIOUS="+previous)
	u.types(`mv bin/vault next; cp "$PREVIOUS" bin/vault`)
	u.writeDirectory("--platform container")
	u.start()

	u.types("mv next bin/vault")
	sent, failed := u.writeDuring(func() { u.types(up+" --update", "in place, and reboot", "serves with 3 of 3 nodes") })
	t.Logf("%d of %d requests have failed", failed, sent)
	if failed > 0 {
		t.Fail()
	}
	u.types(`release=$(vault version | sed -E 's/^[^ ]+ v([^ ]+).*/\1/')
		test "$(imagebuild status try | grep -c " pass  *$release ")" = 3`)
	u.types(getSecret, "example")
	u.types(upToDate)
}
