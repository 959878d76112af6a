//go:build bake && slow

package story

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/promtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// TestLabOfTheReadme keeps the lab of one person, which differs from the story's in three ways: it begins with the previous
// release of the server, its only store is a bucket, and its node.hcl sets the addresses in the end.
func TestLabOfTheReadme(t *testing.T) {
	c := newCompanyWithStore(t)
	u := install(t, emptyDisk(t))
	isOutdated := false
	t.Run("the previous server", func(t *testing.T) { // Without one, only the upgrade is skipped.
		u.environment = append(u.environment, "PREVIOUS="+servertest.Previous(t, servertest.Product().ID))
		u.types(`mv bin/vault next; cp "$PREVIOUS" bin/vault`)
		isOutdated = true
	})
	u.followReadme(offerBucket(u, c))
	u.storeFirstSecret()

	l := auditedLab{user: u, writer: startWriter(u, "try"), prometheus: promtest.Watch(t, filepath.Join(u.home, "try"))}
	l.requireCalm()
	l.awaitUpload(c)
	l.rotateAuditLog(l.writer, l.activeNode())
	if isOutdated {
		l.upgradeServer("next")
		l.requireCalm()
	}
	l.loseBucketAndPower(c)
	l.replaceActiveNode()
	l.changeStaticAddresses()

	l.destroy()
	l.types("rm -rf try/backups") // A fresh clone has only the bucket.
	l.writer.requireInLog(l.user, mark{})
}

// followReadme passes further flags to init.
func (u *user) followReadme(flags string) {
	u.removeAtEnd("try")
	withoutDownloadsOrQuestions := strings.NewReplacer("imagebuild up try", up, "imagebuild status try", "imagebuild status try || test $? = 2",
		"imagebuild init try", "imagebuild init try --server-binary bin/vault --server "+servertest.Product().ID+" "+flags)
	docstest.Follow(u.t, "README.md").Step("imagebuild init").RunWith(func(commands string) {
		u.types(withoutDownloadsOrQuestions.Replace(commands),
			"The cluster try serves at", "3 of 3 voters serve, and the quorum is 2, so 1 can fail", "matches the nodes", "exists only on this computer")
	})
}

// upgradeServer follows docs/operate/upgrade.md#upgrade-the-server. No request of Vault's own client may fail meanwhile.
func (u *user) upgradeServer(program string) {
	u.types("mv " + program + " bin/vault")
	sent, failed := u.writeDuring(func() { u.types(up+" --update", "in place, and reboot", "serves with 3 of 3 nodes") })
	if failed > 0 || sent == 0 {
		u.t.Errorf("%d of %d requests have failed", failed, sent)
	}
	release := regexp.MustCompile(`\d+\.\d+\.\d+`).FindString(u.types("vault version"))
	if status := u.types("imagebuild status try || test $? = 2"); strings.Count(status, "pass     "+release) != 3 {
		u.t.Errorf("not all nodes run %s", release)
	}
	u.types(getSecret, "example")
	u.types(upToDate)
}
