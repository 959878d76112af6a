package rack

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/reconcile/departure"
	"github.com/strongroom/strongroom/internal/testkit/audittest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestEraseSavesTheAuditLogBeforeItCutsThePower(t *testing.T) {
	t.Parallel()
	s, c := newCluster(t)
	b := s.machines[2]
	old := b.node().Node
	api := operatortest.NewSite(t)
	n := audittest.Start(t, api, "m3")
	n.Identity.Store(&old)
	client := api.Client(n.Node, operator.Admin)
	s.Node = func(string) (*nodeclient.Node, error) { return client, nil }
	ask := s.Ask
	s.Ask = func(ctx context.Context, address string) (operator.NodeStatus, error) {
		status, err := ask(ctx, address)
		if status.NodeID == old.NodeID {
			status.Cluster = audittest.Cluster
			status.Audit = n.Status().Audit
		}
		return status, err
	}
	audit := &removal.Audit{Folder: t.TempDir(), Override: "insist", Say: func(sentence string) { t.Log(sentence) }}
	guard := s.Guard.(departure.Guard)
	guard.Audit = audit
	s.Guard = guard
	e := Erasure{Name: "m3", Replace: true, Confirm: yes}

	n.SealFails = true
	wantError(t, s.Erase(t.Context(), e), "its audit entries cannot be saved")
	if b.node() == nil || c.Server(old.NodeID) == nil || n.Calls(operator.Stop) > 0 {
		t.Fatal("the refusal has not left the member as it was")
	}
	n.SealFails = false
	must.NoError(t, s.Erase(t.Context(), e))
	if n.Calls(operator.Stop) != 1 || !n.Status().Audit.OnlyHereSince.IsZero() || n.Lacking(audit.Folder) != nil {
		t.Errorf("%d stops, and the folder lacks %v", n.Calls(operator.Stop), n.Lacking(audit.Folder))
	}
}
