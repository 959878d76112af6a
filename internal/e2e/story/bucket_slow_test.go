//go:build bake && slow

package story

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/promtest"
)

// auditedLab is a lab with the defaults, and an application that writes.
type auditedLab struct {
	*user
	writer     *writer
	prometheus *promtest.Watcher
}

// offerBucket returns the flags of init for the company's object store.
func offerBucket(u *user, c *company) string {
	u.environment = append(u.environment, "HTTPS_PROXY=http://"+onLoopback(c.proxyPort), "COMPANY="+c.dir)
	return fmt.Sprintf(`--backup-store https://%s:%d/backups --backup-store-ca "$COMPANY/root.pem"`+
		` --backup-access-key vault --backup-secret-key-file "$COMPANY/secret-key"`, network.HostName, c.storePort)
}

func (l auditedLab) activeNode() string {
	return strings.TrimSpace(l.types(`imagebuild node status try 2>/dev/null | awk '/ active / {print $1}'`))
}

// awaitUpload requires that the entries up to now reach the bucket, although nobody asks for that.
func (l auditedLab) awaitUpload(c *company) {
	written := time.Now()
	l.writer.RequireWrites(l.t)
	eventually.True(l.t, "the bucket has the entries", lookingTime, func() bool {
		for _, path := range must.Get(filepath.Glob(c.path("store/backups/try/audit/try/*/*"))) {
			piece, err := audittrail.ParseName(filepath.Base(path))
			if err == nil && piece.Last.After(written) {
				return true
			}
		}
		return false
	})
	l.t.Logf("the entries have reached the bucket after %s", time.Since(written).Round(time.Second))
}

// loseBucketAndPower leaves entries on the nodes that must outlast a power cut.
func (l auditedLab) loseBucketAndPower(c *company) {
	c.store.Stop(syscall.SIGKILL)
	l.writer.RequireWrites(l.t)
	l.types("imagebuild lab kill try --yes")
	c.startStore("secret-of-the-store")
	l.types(up)
	l.requireCalm(noActiveNode)
}

// requireCalm requires service, every write, and that no other critical alerts have fired since the last call.
func (l auditedLab) requireCalm(alerts ...string) {
	l.writer.RequireAllKept(l.t)
	l.prometheus.AwaitService(l.t, 3)
	l.prometheus.RequireNoPage(l.t, alerts...)
}

// replaceActiveNode destroys the machine that has the most entries.
func (l auditedLab) replaceActiveNode() {
	l.types(up + " --replace-machine " + l.activeNode())
	l.requireCalm()
}

// destroy leaves the client running, so that the last answers precede the end of the servers only just.
func (l auditedLab) destroy() {
	l.types("imagebuild destroy try --yes --cluster try")
	l.writer.Stop()
}
