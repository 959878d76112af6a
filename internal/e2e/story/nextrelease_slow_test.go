//go:build bake && slow

package story

import (
	"regexp"
	"strings"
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
	if failed > 0 || sent == 0 {
		t.Errorf("%d of %d requests have failed", failed, sent)
	}
	next := regexp.MustCompile(`\d+\.\d+\.\d+`).FindString(u.types("vault version"))
	if status := u.types("imagebuild status try || test $? = 2"); strings.Count(status, "pass     "+next) != 3 {
		t.Errorf("not all nodes run %s", next)
	}
	u.types(getSecret, "example")
	u.types(upToDate)
}
