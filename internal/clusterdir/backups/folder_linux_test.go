package backups

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/testkit/audittest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestNothingIsWrittenToOrCountedInAnUnmountedFolder(t *testing.T) {
	r := &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Access: alice{}, Provider: unrendered{}, Say: func(string) {}}
	mountPoint := t.TempDir()
	must.NoError(t, os.Symlink(mountPoint, r.Dir.Path(CopiesDir)))
	PrepareFolder(t.Context(), r)
	must.NoError(t, os.Remove(filepath.Join(mountPoint, must.Get(r.Dir.Record()).SharedFolder)))
	snapshottest.Backup{Recipient: must.Get(agekey.Generate()).Recipient().String()}.Write(t, mountPoint)
	before := len(must.Get(os.ReadDir(mountPoint)))

	api := operatortest.NewSite(t)
	started := audittest.Start(t, api, "prod-1")
	started.Write(time.Now())
	n := clusterdir.Node{Node: api.Client(started.Node, operator.Admin), Name: "prod-1", Status: started.Status()}
	n.Status.Backups = &operator.BackupStatus{}
	v := clusterdir.View{Nodes: []clusterdir.Node{n}}
	saver := AuditSaver(r)
	_, ofDeletion := Delete(t.Context(), r)
	_, ofDefault := Archive(r.Dir, "")
	_, ofRestore := Archive(r.Dir, r.Dir.Path(CopiesDir))
	for name, err := range map[string]any{
		"the newest backup":   copyNewest(t.Context(), r, v),
		"a machine's backups": SaveFromDisks(t.Context(), r, v, v.Nodes),
		"its audit log":       saver.Save(t.Context(), removal.Machine{Name: n.Name, Node: n.Node, Status: n.Status}),
		"a deletion":          ofDeletion,
		"a restore test":      ofDefault,
		"a restore":           ofRestore,
		"a listing":           List(t.Context(), r.Dir).Error,
	} {
		if !strings.Contains(fmt.Sprint(err), "not mounted") {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if len(must.Get(os.ReadDir(mountPoint))) != before || started.Status().Audit.OnlyHereSince.IsZero() {
		t.Error("the mount point has changed, or the node was told of a copy")
	}
}

// configured has a node.hcl.
type configured struct {
	unrendered
	content []byte
}

func (c configured) NodeConfig(context.Context, *clusterdir.Run, clusterdir.Node) ([]byte, error) {
	return c.content, nil
}

// expiring is a cluster that keeps one backup for 30 days, and its audit log for two. It has backups of 0, 1 and 40 days.
type expiring struct {
	run    *clusterdir.Run
	status *operator.NodeStatus
	onNode snapshot.File
}

func newExpiring(t *testing.T) expiring {
	recipient := must.Get(agekey.Generate()).Recipient().String()
	config := fmt.Appendf(nil, "snapshot {\nrecipients = [%q]\nkeep_least = 1\nkeep_audit_for = \"2d\"\nsink \"file\" {}\n}\n", recipient)
	e := expiring{onNode: snapshot.File{Directory: t.TempDir()},
		run: &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Access: alice{}, Provider: configured{content: config}},
		status: &operator.NodeStatus{Server: operator.ServerStatus{State: operator.ServerActive}, ConfigDigest: node.Digest(config),
			Backups: &operator.BackupStatus{}}}
	must.NoError(t, e.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
	for _, age := range []time.Duration{40 * day, day, 0} {
		written := t.TempDir()
		snapshottest.Backup{Age: age, Recipient: recipient}.Write(t, written)
		must.NoError(t, os.CopyFS(e.onNode.Directory, os.DirFS(written)))
	}
	return e
}

func (e expiring) plan(t *testing.T) (*Expiry, error) {
	return planExpiry(t.Context(), e.run, clusterdir.View{Nodes: []clusterdir.Node{{Status: e.status}}})
}

func TestFetchDeletesWhatHasExpiredAndDoesNotCopyItAgain(t *testing.T) {
	e := newExpiring(t)
	folder := e.run.Dir.Path(CopiesDir)
	offers := must.Get(backupfetch.InSink(t.Context(), e.onNode))
	must.Get(offers.Fetch(t.Context(), folder))
	n := audittest.Start(t, operatortest.NewSite(t), "prod-1")
	for days := 5; days >= 0; days-- {
		n.Write(time.Now().Add(-time.Duration(days) * day))
	}
	bucket := auditfetch.Local(n.Outbox, audittest.Cluster)
	must.NoError(t, (&auditfetch.Copier{Folder: folder}).FromStore(t.Context(), bucket, audittest.Cluster))

	expiry := must.Get(e.plan(t))
	if got := must.Get(expiry.Apply(t.Context())); got != (Expired{Backups: 1, Pieces: 3}) {
		t.Errorf("deleted %+v", got)
	}
	again := &auditfetch.Copier{Folder: folder, Expired: expiry.ExpiredPieces(t.Context())}
	must.NoError(t, again.FromStore(t.Context(), bucket, audittest.Cluster))
	if wanted := expiry.Unexpired(t.Context(), offers); len(wanted) != 2 || again.Pieces > 0 {
		t.Errorf("the next fetch wants %d backups, and copies %d pieces", len(wanted), again.Pieces)
	}
}

func TestNothingExpiresUnlessTheDirectoryDescribesTheCluster(t *testing.T) {
	for name, change := range map[string]func(expiring){
		"another node.hcl": func(e expiring) { e.status.ConfigDigest = "other" },
		"another lineage":  func(e expiring) { e.status.Backups.Lineage = lineage.New(time.Now()) },
		"no active node":   func(e expiring) { e.status.Server.State = operator.ServerSealed },
		"no record":        func(e expiring) { must.Do(os.Remove(e.run.Dir.Path(clusterdir.RecordFile))) },
	} {
		e := newExpiring(t)
		change(e)
		if expiry, err := e.plan(t); expiry != nil || err == nil {
			t.Errorf("%s: got %v and %v", name, expiry, err)
		}
	}
}

func TestCopyForTestsExpiresNothing(t *testing.T) {
	e := newExpiring(t)
	must.NoError(t, e.run.Dir.BecomeCopy())
	if expiry := must.Get(PlanExpiry(t.Context(), e.run)); expiry != nil {
		t.Errorf("got %+v", expiry)
	}
}
