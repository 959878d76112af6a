package reconcile

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/testkit/audittest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

type inCloud struct{ withStore }

func (inCloud) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Name: audittest.Cluster} }

func (inCloud) Credentials(context.Context, *clusterdir.Run) ([]string, error) { return nil, nil }

type withoutStore struct{ inCloud }

func (withoutStore) ForNewMachines(*clusterdir.Run) (*inventory.Inventory, error) {
	return &inventory.Inventory{Machines: []inventory.Machine{{}}}, nil
}

// bucketOf serves a folder as the S3 bucket "backup".
func bucketOf(t *testing.T, folder string) *httptest.Server {
	files := http.StripPrefix("/backup", http.FileServer(http.Dir(folder)))
	bucket := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !r.URL.Query().Has("prefix") {
			files.ServeHTTP(w, r)
			return
		}
		prefix := r.URL.Query().Get("prefix")
		entries, _ := os.ReadDir(folder + "/" + prefix)
		fmt.Fprint(w, "<ListBucketResult>")
		for _, e := range entries {
			if e.IsDir() {
				fmt.Fprintf(w, "<CommonPrefixes><Prefix>%s/</Prefix></CommonPrefixes>", prefix+e.Name())
			} else {
				fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size></Contents>", prefix+e.Name(), must.Get(e.Info()).Size())
			}
		}
		fmt.Fprint(w, "</ListBucketResult>")
	}))
	t.Cleanup(bucket.Close)
	return bucket
}

func TestBucketOfACloudIsDeletedOnlyWhenItsAuditLogIsCopied(t *testing.T) {
	n := audittest.Start(t, operatortest.NewSite(t), "prod-1")
	n.Bucket = t.TempDir()
	n.Write(time.Now().AddDate(0, -6, 0))
	n.Write(time.Now())
	d := &destroyer{up: newUp(t, "alice"), teardown: platform.Teardown{Purge: []clusterdir.Step{{Title: "Delete the bucket."}}}}
	d.Options = clusterdir.Options{Destroy: true, DeleteBackups: true}
	d.Access = keyOwner{d.Access}
	d.write(t, clusterdir.ClusterCA, string(certtest.NewCA(t, certtest.Today()).PEM))
	d.write(t, "keys/id.age", "")
	d.write(t, "keys/key.age", "")
	firstStep := d.purge()[0].Do

	d.Provider = inCloud{withStore{sink: trustedSink(refusingStore(t, http.MethodGet, http.StatusForbidden, "AccessDenied"))}}
	if err := firstStep(t.Context()); err == nil || !strings.Contains(hints.Render(err), "--delete-backups --no-backup") {
		t.Errorf("got %v, want a refusal with its remedy", err)
	}
	d.Provider = inCloud{withStore{sink: trustedSink(bucketOf(t, n.Bucket))}}
	must.NoError(t, firstStep(t.Context()))
	if lacking := n.Lacking(d.Dir.Path(backups.CopiesDir)); lacking != nil {
		t.Errorf("the directory lacks the pieces %v", lacking)
	}
}

func TestTeardownThatHasStoppedTheServersNeedsNoFurtherBackup(t *testing.T) {
	for state, isRefused := range map[string]bool{operator.ServerDown: false, operator.ServerSealed: true} {
		d := destroyer{up: &up{observer: newObserver(&clusterdir.Run{Dir: "prod"})}, view: viewOf(operator.ServerDown, state)}
		d.record.Teardown = clusterdir.Teardown{Time: time.Now(), Stopped: true}
		if _, err := d.lastBackup(); (err != nil) != isRefused {
			t.Errorf("with a server that is %s: %v", state, err)
		}
	}
}

func TestPlanWarnsOfAnUnreachableSuccessorOfASavedMachine(t *testing.T) {
	record := clusterdir.Record{ClusterID: "id", Audit: clusterdir.AuditStreams{{Host: "host", End: clusterdir.AuditEnd{How: clusterdir.AuditSaved}}}}
	warnings := auditWarnings(record, clusterdir.View{}, []platform.Machine{{Name: "prod-1", Address: "host", MayHaveData: true}})
	if len(warnings) != 1 || !strings.Contains(warnings[0], "prod-1 cannot be asked") {
		t.Errorf("got %q", warnings)
	}
}

func TestUpStartsTheServersThatATeardownHasStopped(t *testing.T) {
	site := operatortest.NewSite(t)
	n := audittest.Start(t, site, "prod-1")
	client := site.Client(n.Node, operator.Admin)
	u := newUp(t, "alice")
	m := platform.Machine{Name: "prod-1", Address: clusterdir.Node{Node: client}.Host()}
	view := func() clusterdir.View {
		return clusterdir.View{Nodes: []clusterdir.Node{{Node: client, Name: m.Name, Status: n.Status()}}, Location: clusterdir.Location{Nodes: []string{m.Address}}}
	}
	starts := func(record clusterdir.Record, o clusterdir.Options) []Action {
		u.Options = o
		p := &machinePlanner{Run: u.Run, view: view(), record: record}
		p.planServerStart()
		return p.plan.PowerOn
	}
	must.NoError(t, closeAuditLogs(t.Context(), u.Run, backups.AuditSaver(u.Run), view(), []platform.Machine{m}))
	record := must.Get(u.Dir.Record())

	if len(starts(clusterdir.Record{}, clusterdir.Options{})) > 0 {
		t.Error("up starts a server that no teardown has stopped")
	}
	if len(starts(record, clusterdir.Options{Replace: []string{m.Name}}))+len(starts(record, clusterdir.Options{Restore: "backups"})) > 0 {
		t.Error("up starts a server whose machine it is to destroy")
	}
	for _, a := range starts(record, clusterdir.Options{}) {
		must.NoError(t, a.Do(t.Context()))
	}
	if state := n.Status().Server.State; state != operator.ServerStandby || len(starts(record, clusterdir.Options{})) > 0 {
		t.Errorf("the server is %s, or would be started again", state)
	}
	if must.Get(u.Dir.Record()).Teardown.Stopped {
		t.Error("the next teardown would take the last backup for current")
	}
}

func TestPlanWarnsOfAnUnreachableNodeOfAClusterThatServesAgain(t *testing.T) {
	record := clusterdir.Record{ClusterID: "id", Teardown: clusterdir.Teardown{Stopped: true}}
	for state, want := range map[string]int{operator.ServerDown: 0, operator.ServerActive: 1} {
		warnings := auditWarnings(record, viewOf(state, silent), []platform.Machine{{Name: "b", Address: "b", MayHaveData: true}})
		if len(warnings) != want {
			t.Errorf("beside a server that is %s: %q", state, warnings)
		}
	}
}

func TestUpRecordsANewMachineOnceAndEndsOnlyItsPredecessor(t *testing.T) {
	site := operatortest.NewSite(t)
	n := audittest.Start(t, site, "prod-1")
	client := site.Client(n.Node, operator.Admin)
	u := newUp(t, "alice")
	u.Provider = inCloud{}
	finishRun := func() clusterdir.AuditStreams {
		v := clusterdir.View{Nodes: []clusterdir.Node{{Node: client, Name: "prod-1", Status: n.Status()}}}
		must.NoError(t, u.recordAuditHeads(t.Context(), v))
		return must.Get(u.Dir.Record()).Audit
	}
	earlier := clusterdir.AuditStream{Head: audittest.Start(t, site, "prod-1").Write(time.Now().Add(-time.Hour)), Host: "earlier"}
	must.NoError(t, u.Dir.UpdateRecord(func(r *clusterdir.Record) { r.Audit = clusterdir.AuditStreams{earlier} }))

	if unsure := finishRun(); unsure[0].HasEnded() {
		t.Errorf("the store may have a final piece, and cannot be listed, but the record has %+v", unsure)
	}
	u.Provider = withoutStore{}
	first := finishRun()
	if len(first) != 2 || first[0].End.How != clusterdir.AuditLost || first[1].HasEnded() {
		t.Fatalf("the record has %+v", first)
	}
	if second := finishRun(); !slices.Equal(first, second) {
		t.Errorf("a second run has changed the record to %+v", second)
	}
}
