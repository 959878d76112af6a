package removal_test

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/testkit/audittest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// doomedNode is a node with the saver of its audit log. It is that saver's record too.
type doomedNode struct {
	*audittest.Node
	site  *operatortest.Site
	audit *removal.Audit
	heads []audittrail.Piece
	place string
	lost  bool
}

func newDoomedNode(t *testing.T) *doomedNode {
	d := &doomedNode{site: operatortest.NewSite(t)}
	d.Node = audittest.Start(t, d.site, "prod-1")
	d.audit = &removal.Audit{Folder: t.TempDir(), Override: "insist", Record: d, Say: func(s string) { t.Log(s) }}
	return d
}

func (d *doomedNode) as(role operator.Role) removal.Machine {
	return removal.Machine{Name: "prod-1", Host: "host", Node: d.site.Client(d.Node.Node, role), Status: d.Status()}
}

func (d *doomedNode) Saved(_ string, heads []audittrail.Piece, place string) error {
	d.heads = heads
	d.place = place
	return nil
}

func (d *doomedNode) Lost(string) error {
	d.lost = true
	return nil
}

func requireRefusal(t *testing.T, err error, reason string) {
	t.Helper()
	if !errors.As(err, new(*quorum.LossError)) || !strings.Contains(hints.Render(err), reason) || !strings.Contains(hints.Render(err), "insist") {
		t.Errorf("got %v, want a refusal with %q and the remedy", err, reason)
	}
}

func TestLastEntriesAreSavedAfterTheServerHasStopped(t *testing.T) {
	for _, store := range []string{"no bucket", "bucket", "failing bucket"} {
		t.Run(store, func(t *testing.T) {
			d := newDoomedNode(t)
			want := d.audit.Folder
			if store != "no bucket" {
				d.Bucket = t.TempDir()
			}
			if store == "bucket" {
				want = d.Bucket
			}
			d.BucketFails = store == "failing bucket"
			d.Write(time.Now().AddDate(0, -2, 0))

			must.NoError(t, d.audit.Save(t.Context(), d.as(operator.Admin)))
			if d.Calls(operator.Stop) > 0 || d.heads != nil {
				t.Error("the first pass has stopped the server, or has ended its stream")
			}
			must.NoError(t, d.audit.Close(t.Context(), d.as(operator.Admin)))
			status := d.Status()
			if status.Server.State != operator.ServerDown || !status.Audit.OnlyHereSince.IsZero() || d.Lacking(want) != nil {
				t.Errorf("the server is %s, has entries since %s, and %s lacks %v", status.Server.State, status.Audit.OnlyHereSince, want, d.Lacking(want))
			}
			if len(d.heads) != 1 || d.heads[0] != status.Audit.Heads[0] || !strings.HasSuffix(d.place, want) {
				t.Errorf("recorded %v in %s", d.heads, d.place)
			}
			if store == "bucket" && d.Calls(operator.DownloadPieces) > 0 {
				t.Error("pieces were downloaded although the bucket has them")
			}
		})
	}
}

func TestCopyOnAnotherComputerDoesNotCount(t *testing.T) {
	d := newDoomedNode(t)
	d.Write(time.Now())
	job := &auditfetch.Copier{Folder: t.TempDir()}
	must.Get(job.FromOutbox(t.Context(), d.as(operator.Fetcher).Node, audittest.Cluster, time.Time{}))
	must.NoError(t, d.audit.Close(t.Context(), d.as(operator.Admin)))
	if lacking := d.Lacking(d.audit.Folder); lacking != nil {
		t.Errorf("the folder lacks %v", lacking)
	}
}

func TestReachableNodeIsKeptIfItsEntriesCannotBeSaved(t *testing.T) {
	for reason, spoil := range map[string]func(*doomedNode){
		"read-only": func(d *doomedNode) { d.SealFails = true },
		"damaged":   func(d *doomedNode) { audittest.Damage(d.Outbox, d.Write(time.Now())) },
		"not a directory": func(d *doomedNode) {
			d.audit.Folder += "/file"
			must.Do(os.WriteFile(d.audit.Folder, nil, 0o600))
		},
	} {
		t.Run(reason, func(t *testing.T) {
			d := newDoomedNode(t)
			spoil(d)
			requireRefusal(t, d.audit.Save(t.Context(), d.as(operator.Admin)), reason)
			requireRefusal(t, d.audit.Close(t.Context(), d.as(operator.Admin)), reason)
			d.audit.Risked = true
			must.NoError(t, d.audit.Close(t.Context(), d.as(operator.Admin)))
			if !d.lost || d.heads != nil {
				t.Errorf("recorded the heads %v, and a loss: %t", d.heads, d.lost)
			}
		})
	}
}

func TestOnlyAMachineThatWasNeverReachedMayGoInSilence(t *testing.T) {
	d := newDoomedNode(t)
	silent := removal.Machine{Name: "prod-1", Host: "host"}
	must.NoError(t, d.audit.Close(t.Context(), silent))
	if !d.lost {
		t.Error("the loss is not recorded")
	}
	must.NoError(t, d.audit.Save(t.Context(), d.as(operator.Admin)))
	requireRefusal(t, d.audit.Close(t.Context(), silent), "no longer answers")
	must.NoError(t, d.audit.Close(t.Context(), d.as(operator.Admin)))
	must.NoError(t, d.audit.Close(t.Context(), silent))
}

func TestOperatorNeedsABucket(t *testing.T) {
	d := newDoomedNode(t)
	requireRefusal(t, d.audit.Save(t.Context(), d.as(operator.Operator)), "only an admin")
	d.Bucket = t.TempDir()
	must.NoError(t, d.audit.Save(t.Context(), d.as(operator.Operator)))

	// The agent stops a removed server, and the node uploads by itself.
	admin := d.as(operator.Admin)
	must.Get(nodeclient.Call[struct{}](t.Context(), admin.Node, operator.Stop, nil, nodeclient.Options{Expect: admin.Status.Node}))
	must.Get(d.Seal(t.Context()))
	must.NoError(t, d.audit.Close(t.Context(), d.as(operator.Operator)))
	if len(d.heads) != 1 || d.Lacking(d.Bucket) != nil {
		t.Errorf("recorded %v, and the bucket lacks %v", d.heads, d.Lacking(d.Bucket))
	}
}

func TestSuccessorAtAMembersAddressIsNotStopped(t *testing.T) {
	d := newDoomedNode(t)
	session := must.Get(nodeclient.Open(d.site.ContextFile(d.site.Issue(operator.Admin)), "test"))
	defer session.Close()
	members := removal.MemberAudit{Audit: d.audit, Session: session}
	must.NoError(t, members.Close(t.Context(), "predecessor", d.Address))
	if d.Calls(operator.Stop) != 0 {
		t.Fatal("another node was stopped")
	}
	must.NoError(t, members.Close(t.Context(), "prod-1", d.Address))
	if d.Calls(operator.Stop) != 1 || len(d.heads) != 1 {
		t.Errorf("%d stops, and the heads %v", d.Calls(operator.Stop), d.heads)
	}
}

func TestPlanSaysOnceWhatNodesWithoutASnapshotBlockLose(t *testing.T) {
	without := &operator.NodeStatus{ConfigDigest: "any"}
	warnings := removal.AuditWarnings([]removal.Machine{
		{Name: "a", Status: without}, {Name: "b", Status: without}, {Name: "c"},
		{Name: "d", Status: &operator.NodeStatus{Audit: &operator.AuditStatus{Sealing: true}}},
	})
	if len(warnings) != 2 || !strings.HasPrefix(warnings[0], "c cannot be asked") || !strings.Contains(warnings[1], "on a, b is lost") ||
		!strings.Contains(warnings[1], "no snapshot block") {
		t.Errorf("got %q", warnings)
	}
}
