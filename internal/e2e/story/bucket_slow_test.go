//go:build bake && slow

package story

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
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

func TestAuditLogReachesTheBucket(t *testing.T) {
	c := newCompanyWithStore(t)
	u := install(t, emptyDisk(t))
	l := startAudited(u, offerBucket(u, c))
	l.awaitUpload(c)
	l.rotateAuditLog(l.writer, l.activeNode())
	l.upgrade()
	l.requireCalm()

	// The entries of the outage must also outlast a power cut.
	c.store.Stop(syscall.SIGKILL)
	l.writer.requireWrites(l.t)
	l.types("imagebuild lab kill try --yes")
	c.startStore("secret-of-the-store")
	l.resume()

	l.replaceActiveNode()
	l.destroy()
	l.types("rm -rf try/backups") // A fresh clone has only the bucket.
	l.writer.requireInLog(l.user, mark{})
}

// Only a virtual machine enforces the AppArmor profiles of the upload and of the operator's download.
func TestAuditLogLeavesAVirtualMachine(t *testing.T) {
	c := newCompanyWithStore(t)
	u := install(t, t.TempDir())
	u.writeDirectory("--platform lab --nodes 1 " + offerBucket(u, c))
	u.start()
	l := auditedLab{user: u, writer: startWriter(u, "try")}
	l.awaitUpload(c)
	l.types("imagebuild snapshot fetch try")
	l.types(`if grep -aF 'apparmor="DENIED"' try/lab.state/*/console.log; then false; fi`)
	l.destroy()
	l.types("rm -rf try/backups")
	l.writer.requireInLog(l.user, mark{})
}

// offerBucket returns the flags of init for the company's object store.
func offerBucket(u *user, c *company) string {
	u.environment = append(u.environment, "HTTPS_PROXY=http://"+onLoopback(c.proxyPort), "COMPANY="+c.dir)
	return fmt.Sprintf(`--backup-store https://%s:%d/backups --backup-store-ca "$COMPANY/root.pem"`+
		` --backup-access-key vault --backup-secret-key-file "$COMPANY/secret-key"`, network.HostName, c.storePort)
}

func startAudited(u *user, flags string) auditedLab {
	u.writeDirectory("--platform container " + flags)
	u.start()
	l := auditedLab{user: u, writer: startWriter(u, "try")}
	l.prometheus = promtest.Watch(u.t, filepath.Join(u.home, "try"))
	l.prometheus.AwaitService(u.t, 3)
	return l
}

func (l auditedLab) activeNode() string {
	return strings.TrimSpace(l.types(`imagebuild node status try 2>/dev/null | awk '/ active / {print $1}'`))
}

// awaitUpload requires that the entries up to now reach the bucket, although nobody asks for that.
func (l auditedLab) awaitUpload(c *company) {
	written := time.Now()
	l.writer.requireWrites(l.t)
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

func (l auditedLab) resume() {
	l.types(up)
	l.requireCalm(noActiveNode)
}

// requireCalm requires service, and that no other critical alerts have fired since the last call.
func (l auditedLab) requireCalm(alerts ...string) {
	l.writer.requireWrites(l.t)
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
	l.writer.stop()
}
