package auditsearch

import (
	"crypto/ed25519"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
)

func TestAbsenceIsAProblemOnlyForItsOwnPeriod(t *testing.T) {
	tr := threePieces(t)
	delete(tr.writers, "one")
	tr.seal("one", pair("of its second stream", second(5)))
	delete(tr.writers, "one")
	tr.Heads = []audittrail.Piece{tr.seal("one", pair("of its successor", second(50)))}

	for name, c := range map[string]struct {
		lostAt, since, until time.Time
		want                 []string
	}{
		"a node that is down":  {want: []string{"one is away, so its entries after 2027-01-31T12:00:20Z may be missing"}},
		"before its end":       {until: second(20)},
		"just after its end":   {until: second(21), want: []string{"one is away"}},
		"a lost machine":       {lostAt: second(60), since: second(59), want: []string{"after 2027-01-31T12:00:20Z until 2027-01-31T12:01:00Z"}},
		"after the lost one":   {lostAt: second(60), since: second(60)},
		"before the lost tail": {lostAt: second(60), since: second(0), until: second(15)},
	} {
		t.Run(name, func(t *testing.T) {
			tr.Absences = []auditfetch.Absence{{Node: "one", Reason: "is away", Until: c.lostAt}}
			tr.Query = Query{Since: c.since, Until: c.until}
			tr.requests()
			expectReports(t, tr.problems, c.want...)
		})
	}
}

func TestExpiredEntriesAreMissedOnlyByASearchThatAsksForThem(t *testing.T) {
	tr := threePieces(t)
	tr.store.pieces = tr.store.pieces[1:]
	tr.KeptSince = second(5)
	tr.Absences = []auditfetch.Absence{{Node: "gone", Until: second(1)}}
	tr.expect("b c")
	expectReports(t, tr.problems)
	for _, q := range []Query{{Since: noon}, {Until: second(2)}} {
		tr.Query = q
		tr.requests()
		expectReports(t, tr.problems, "older than keep_audit_for", "gone")
	}
}

func TestFolderLacksWhatFollowsItsNewestPiece(t *testing.T) {
	fetched := time.Now().Add(-time.Hour)
	tr := newTrail(t)
	tr.IsFolder = true
	tr.seal("one", pair("a", fetched))
	for _, c := range []struct {
		query    Query
		problems int
	}{
		{Query{}, 0},
		{Query{Since: fetched.Add(-time.Minute), Until: fetched.Add(day)}, 0},
		{Query{Until: fetched.Add(-time.Minute)}, 0},
		{Query{Until: fetched.Add(time.Minute)}, 1},
		{Query{Since: fetched.Add(time.Minute)}, 1},
		{Query{Since: fetched.AddDate(0, 2, 0)}, 1},
	} {
		tr.Query = c.query
		if tr.requests(); len(tr.problems) != c.problems {
			t.Errorf("%+v: %q", c.query, tr.problems)
		}
	}
}

func TestPiecesOfACopyHideNoLossOfTheOriginal(t *testing.T) {
	tr := threePieces(t)
	ofOriginal := tr.writers["one"].Head
	ofCopy := *tr.writers["one"]
	_, ofCopy.Key, _ = ed25519.GenerateKey(nil)
	ofCopy.Head = audittrail.Piece{}
	ofCopy.Lineage = lineage.New(second(40))
	tr.writers["one"] = &ofCopy
	tr.seal("one", pair("of a copy", second(50)))
	tr.Query = Query{Since: second(30), Until: second(45)}

	tr.IsFolder = true
	tr.requests()
	expectReports(t, tr.problems, "after 2027-01-31T12:00:20Z")

	tr.IsFolder = false
	tr.Heads = []audittrail.Piece{ofOriginal}
	tr.Absences = []auditfetch.Absence{{Node: "one", Reason: "is lost", Until: second(60)}}
	tr.Absences[0].Add(ofOriginal)
	tr.requests()
	expectReports(t, tr.problems, "one is lost, so its entries after 2027-01-31T12:00:20Z")
}
