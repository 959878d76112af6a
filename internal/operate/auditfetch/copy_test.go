package auditfetch_test

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/audittest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func statusesOf(site *operatortest.Site, role operator.Role, nodes ...*audittest.Node) auditfetch.Statuses {
	var all auditfetch.Statuses
	for _, n := range nodes {
		all = append(all, nodeclient.Outcome[operator.NodeStatus]{Node: site.Client(n.Node, role), Result: *n.Status()})
	}
	return all
}

func TestFetcherCopiesManyPiecesInFewRequests(t *testing.T) {
	site := operatortest.NewSite(t)
	n := audittest.Start(t, site, strings.Repeat("n", 64)) // The longest names must fit into a request.
	for range messages.MaxPieces + 1 {
		n.Write(time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC))
	}
	copier := &auditfetch.Copier{Folder: t.TempDir()}
	must.NoError(t, copier.FromNodes(t.Context(), statusesOf(site, operator.Fetcher, n)))
	if lacking := n.Lacking(copier.Folder); lacking != nil || copier.Pieces != messages.MaxPieces+2 {
		t.Errorf("copied %d pieces, and lacks %v", copier.Pieces, lacking)
	}
	if got := n.Calls(operator.DownloadPieces); got != 3 {
		t.Errorf("%d downloads, want two for the old month and one for this one", got)
	}
	if since := n.Status().Audit.OnlyHereSince; !since.IsZero() {
		t.Errorf("the node knows of no copy since %s", since)
	}
}

func TestDamagedPieceIsNamedAndNotReportedAsFetched(t *testing.T) {
	site := operatortest.NewSite(t)
	n := audittest.Start(t, site, "prod-1")
	n.Write(time.Now().Add(-2 * time.Hour))
	damaged := n.Write(time.Now().Add(-time.Hour))
	audittest.Damage(n.Outbox, damaged)
	copier := &auditfetch.Copier{Folder: t.TempDir()}
	err := copier.FromNodes(t.Context(), statusesOf(site, operator.Fetcher, n))
	if !errors.Is(err, audittrail.ErrDamaged) || !strings.Contains(err.Error(), damaged.Name()) {
		t.Errorf("got %v, want the name of the damaged piece", err)
	}
	if lacking := n.Lacking(copier.Folder); !slices.Equal(lacking, []uint64{2}) {
		t.Errorf("the folder lacks %v, want only the damaged piece", lacking)
	}
	if since := n.Status().Audit.OnlyHereSince; !since.Equal(damaged.First) {
		t.Errorf("the node has entries without a copy since %s, want %s", since, damaged.First)
	}
}

func TestFetchRepairsTheFolderAndCopiesDestroyedNodesFromTheBucket(t *testing.T) {
	site := operatortest.NewSite(t)
	live := audittest.Start(t, site, "prod-1")
	gone := audittest.Start(t, site, "prod-2")
	live.Bucket = t.TempDir()
	gone.Bucket = live.Bucket
	own := live.Write(time.Now().AddDate(0, -3, 0))
	altered := gone.Write(time.Now())
	deleted := gone.Write(time.Now())
	folder := t.TempDir()
	must.NoError(t, (&auditfetch.Copier{Folder: folder}).FromNodes(t.Context(), statusesOf(site, operator.Fetcher, live)))
	audittest.Damage(folder, own)
	audittest.Damage(folder, altered)
	must.NoError(t, os.Remove(audittest.Path(folder, deleted)))

	again := &auditfetch.Copier{Folder: folder}
	must.NoError(t, again.FromNodes(t.Context(), statusesOf(site, operator.Fetcher, live)))
	if live.Lacking(folder) != nil || gone.Lacking(folder) != nil || again.Pieces != 4 {
		t.Errorf("copied %d pieces, want three repairs and a new one; lacks %v and %v", again.Pieces, live.Lacking(folder), gone.Lacking(folder))
	}
}

func TestDownloadKeepsTheOrderAndGoesOnAfterAMissingPiece(t *testing.T) {
	site := operatortest.NewSite(t)
	n := audittest.Start(t, site, "prod-1")
	for range 9 {
		n.Write(time.Now())
	}
	must.NoError(t, os.Remove(audittest.Path(n.Outbox, n.Pieces()[3])))
	var got []audittrail.Piece
	remote := auditfetch.Remote{Node: site.Client(n.Node, operator.Fetcher)}
	must.NoError(t, remote.GetAll(t.Context(), n.Pieces(), func(p audittrail.Piece, content []byte, err error) error {
		got = append(got, p)
		if isMissing := p.Number == 4; errors.Is(err, snapshot.ErrNotFound) != isMissing || (p.Check(content) != nil) != isMissing {
			t.Errorf("piece %d: %d bytes, %v", p.Number, len(content), err)
		}
		return nil
	}))
	if !slices.Equal(got, n.Pieces()) {
		t.Errorf("got %v", got)
	}
}

func TestNodeHandsOutOnlyPiecesAndOnlyToFetchers(t *testing.T) {
	site := operatortest.NewSite(t)
	n := audittest.Start(t, site, "prod-1")
	piece := n.Write(time.Now())
	for _, c := range []struct {
		role                  operator.Role
		operation, parameters string
		want                  operator.Code
	}{
		{operator.Operator, operator.DownloadPieces, `{"pieces": ["` + piece.Name() + `"]}`, operator.Forbidden},
		{operator.Fetcher, operator.Stop, `{}`, operator.Forbidden},
		{operator.Fetcher, operator.DownloadPieces, `{"pieces": ["../../state.json"]}`, operator.Malformed},
		{operator.Fetcher, operator.DownloadPieces, `{"pieces": [""]}`, operator.Malformed},
		{operator.Fetcher, operator.ListPieces, `{"month": ".."}`, operator.Failed},
		{operator.Fetcher, operator.AuditMonths, `{"sink": "file:/etc"}`, operator.Refused},
	} {
		_, err := nodeclient.Call[struct{}](t.Context(), site.Client(n.Node, c.role), c.operation, json.RawMessage(c.parameters), nodeclient.Options{})
		if err == nil || operator.ErrorOf(err).Code != c.want {
			t.Errorf("%s %s as %s: got %v, want %s", c.operation, c.parameters, c.role, err, c.want)
		}
	}
}

func TestNodeCannotChooseAnotherFolder(t *testing.T) {
	site := operatortest.NewSite(t)
	n := audittest.Start(t, site, "prod-1")
	statuses := statusesOf(site, operator.Fetcher, n)
	statuses[0].Result.Cluster = "../../elsewhere"
	copier := &auditfetch.Copier{Folder: t.TempDir()}
	if err := copier.FromNodes(t.Context(), statuses); err == nil || copier.Pieces > 0 {
		t.Errorf("copied %d pieces, and got %v", copier.Pieces, err)
	}
}
