//go:build slow

package lab

import (
	"fmt"
	"os"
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

// auditedLab is a lab with the defaults, and a client that numbers its requests.
type auditedLab struct {
	*user
	client     *numberingClient
	prometheus *promtest.Watcher
}

func TestAuditLogOutlivesItsMachines(t *testing.T) {
	l := startAudited(install(t, emptyDisk(t)), "")
	l.rotate()
	l.upgrade()
	l.requireCalm()
	l.losePower()
	l.replaceActiveNode()
	l.fetchAsAJob()
	l.destroy()
	l.client.requireAllInLog()
	l.damageAPiece()
}

func TestAuditLogReachesTheBucket(t *testing.T) {
	c := newCompanyWithStore(t)
	u := install(t, emptyDisk(t))
	l := startAudited(u, offerBucket(u, c))
	l.awaitUpload(c)
	l.rotate()
	l.upgrade()
	l.requireCalm()

	// The entries of the outage must also outlast a power cut.
	c.store.Stop(syscall.SIGKILL)
	l.client.requireAnswers()
	l.types("imagebuild lab kill try --yes")
	c.startStore("secret-of-the-store")
	l.resume()

	l.replaceActiveNode()
	l.destroy()
	l.types("rm -rf try/backups") // A fresh clone has only the bucket.
	l.client.requireAllInLog()
}

// Only a virtual machine enforces the AppArmor profiles of the upload and of the operator's download.
func TestAuditLogLeavesAVirtualMachine(t *testing.T) {
	c := newCompanyWithStore(t)
	u := install(t, t.TempDir())
	u.writeDirectory("--platform lab --nodes 1 " + offerBucket(u, c))
	u.start()
	l := auditedLab{user: u, client: startNumbering(u)}
	l.awaitUpload(c)
	l.types("imagebuild snapshot fetch try")
	l.types(`if grep -aF 'apparmor="DENIED"' try/lab.state/*/console.log; then false; fi`)
	l.destroy()
	l.types("rm -rf try/backups")
	l.client.requireAllInLog()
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
	l := auditedLab{u, startNumbering(u), promtest.Watch(u.t, filepath.Join(u.home, "try"))}
	l.prometheus.AwaitService(u.t, 3)
	return l
}

// rotate has the server write more than audit_rotate_size, and waits until it has begun a new file.
func (l auditedLab) rotate() {
	pattern := fmt.Sprintf("%s/try/lab.state/%s-*/var/log/*/audit.log", l.home, l.activeNode())
	file := must.Get(filepath.Glob(pattern))[0]
	before := must.Get(os.Open(file)) // No new file can get its inode.
	defer before.Close()
	for must.Get(before.Stat()).Size() < 17<<20 && l.isAt(file, before) {
		l.client.sendLongRequest()
	}
	eventually.True(l.t, "the audit log is rotated", lookingTime, func() bool { return !l.isAt(file, before) })
	l.client.requireAnswers()
}

func (l auditedLab) isAt(path string, file *os.File) bool {
	current, err := os.Stat(path)
	return err == nil && os.SameFile(current, must.Get(file.Stat()))
}

func (l auditedLab) activeNode() string {
	return strings.TrimSpace(l.types(`imagebuild node status try 2>/dev/null | awk '/ active / {print $1}'`))
}

// awaitUpload requires that the entries up to now reach the bucket, although nobody asks for that.
func (l auditedLab) awaitUpload(c *company) {
	written := time.Now()
	l.client.requireAnswers()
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

func (l auditedLab) losePower() {
	l.types("imagebuild snapshot fetch try")
	l.client.requireAnswers()
	l.types("imagebuild lab kill try --yes")
	l.types("imagebuild audit try --path secret/first --operation read 2>&1 || echo exit status $?",
		"owner", "secret/data/first", "cannot be asked", "exit status 1")
	l.prometheus.Await(l.t, noActiveNode, 2*time.Minute)
	l.resume()
}

func (l auditedLab) resume() {
	l.types(up)
	l.client.connect()
	l.requireCalm(noActiveNode)
}

// requireCalm requires service, and that no other critical alerts have fired since the last call.
func (l auditedLab) requireCalm(alerts ...string) {
	l.client.requireAnswers()
	l.prometheus.AwaitService(l.t, 3)
	l.prometheus.RequireNoPage(l.t, alerts...)
}

// replaceActiveNode destroys the machine that has the most entries.
func (l auditedLab) replaceActiveNode() {
	l.types(up + " --replace-machine " + l.activeNode())
	l.requireCalm()
}

func (l auditedLab) fetchAsAJob() {
	l.types("mkdir -p try/keys/fetchers; ssh-keygen -q -t ed25519 -N '' -f job; cp job.pub try/keys/fetchers; " + up)
	l.types(`HOME="$PWD/job-home" imagebuild snapshot fetch try --identity job`)
	l.types(`! HOME="$PWD/job-home" imagebuild audit try --identity job`)
}

// destroy leaves the client running, so that the last answers precede the end of the servers only just.
func (l auditedLab) destroy() {
	l.types("imagebuild destroy try --yes --cluster try")
	l.client.stop()
}

func (l auditedLab) damageAPiece() {
	pieces := must.Get(filepath.Glob(l.home + "/try/backups/audit/try/*/*"))
	must.NoError(l.t, os.Truncate(pieces[0], 100))
	l.types("imagebuild audit try --path "+numberedFolder+" >found || echo exit status $?; test -s found",
		filepath.Base(pieces[0]), "exit status 1")
}
