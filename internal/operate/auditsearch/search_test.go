package auditsearch

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var noon = time.Date(2027, 1, 31, 12, 0, 0, 0, time.UTC)

func second(n int) time.Time { return noon.Add(time.Duration(n) * time.Second) }

// line is an entry whose path is its id.
func line(kind, id string, at time.Time) string {
	return fmt.Sprintf(`{"request":{"id":%q,"operation":"read","path":%[1]q},"time":%q,"type":%q}`+"\n", id, at.Format(time.RFC3339Nano), kind)
}

func pair(id string, at time.Time) string {
	return line("request", id, at) + line("response", id, at.Add(time.Millisecond))
}

// memory is a source that notes what is read from it.
type memory struct {
	name   string
	pieces []audittrail.Sealed
	read   []uint64
	// breaksAfter ends each request after so many pieces; 0: never, -1: at once.
	breaksAfter int
	requests    int
}

func (m *memory) Name() string { return m.name }

func (m *memory) Months(_ context.Context, since time.Time) (months []string, _ error) {
	for _, p := range m.pieces {
		if p.Month() >= since.Format("2006-01") && !slices.Contains(months, p.Month()) {
			months = append(months, p.Month())
		}
	}
	return months, nil
}

func (m *memory) List(_ context.Context, month string) (listed []audittrail.Listed, _ error) {
	for _, p := range m.pieces {
		if p.Month() == month {
			listed = append(listed, audittrail.Listed{Piece: p.Piece})
		}
	}
	return listed, nil
}

func (m *memory) GetAll(_ context.Context, pieces []audittrail.Piece, each func(audittrail.Piece, []byte, error) error) error {
	m.requests++
	for _, p := range pieces {
		m.read = append(m.read, p.Number)
	}
	for i, p := range pieces {
		if m.breaksAfter != 0 && i >= m.breaksAfter {
			return errors.New("connection reset")
		}
		content := m.pieces[slices.IndexFunc(m.pieces, func(s audittrail.Sealed) bool { return s.Piece == p })].Content
		if err := each(p, content, p.Check(content)); err != nil {
			return err
		}
	}
	return nil
}

// trail is a search over the pieces that a test seals.
type trail struct {
	Search
	t        testing.TB
	store    *memory
	identity *age.X25519Identity
	writers  map[string]*audittrail.Writer

	problems, warnings []string
}

func newTrail(t testing.TB) *trail {
	tr := &trail{t: t, store: &memory{name: "local"}, identity: must.Get(agekey.Generate()), writers: map[string]*audittrail.Writer{}}
	tr.Search = Search{
		Sources: []auditfetch.Source{tr.store}, Identities: []age.Identity{tr.identity},
		Problem:       func(err error) { tr.problems = append(tr.problems, hints.Render(err)) },
		Warn:          func(text string) { tr.warnings = append(tr.warnings, text) },
		NodeName:      func(name string) string { return name },
		BetweenPieces: func() error { return nil },
	}
	return tr
}

func (tr *trail) seal(node, log string) (last audittrail.Piece) {
	if tr.writers[node] == nil {
		_, key, _ := ed25519.GenerateKey(nil)
		tr.writers[node] = &audittrail.Writer{Key: key, Node: node}
	}
	w := tr.writers[node]
	w.Recipients = []age.Recipient{tr.identity.Recipient()}
	for log != "" {
		sealed := must.Get(w.Seal(io.NewSectionReader(strings.NewReader(log), 0, int64(len(log))), noon))
		w.Head = sealed.Piece
		tr.store.pieces = append(tr.store.pieces, sealed)
		log = log[sealed.Size:]
	}
	return w.Head
}

func (tr *trail) requests() (all []Request) {
	tr.problems = nil
	tr.warnings = nil
	summary := must.Get(tr.Requests(tr.t.Context(), func(r Request) error {
		all = append(all, r)
		return nil
	}))
	if summary.Problems != len(tr.problems) {
		tr.t.Errorf("counted %d problems, and reported %q", summary.Problems, tr.problems)
	}
	return all
}

// expect compares the paths of the rows. One without a response ends with "?".
func (tr *trail) expect(want string) {
	tr.t.Helper()
	var got []string
	for _, r := range tr.requests() {
		if r.Result == NoResponse {
			r.Path += "?"
		}
		got = append(got, r.Path)
	}
	if strings.Join(got, " ") != want {
		tr.t.Errorf("got %.300q, want %q; problems: %q", strings.Join(got, " "), want, tr.problems)
	}
}

func (tr *trail) lines() string {
	var out bytes.Buffer
	must.Get(tr.Lines(tr.t.Context(), func(line []byte) error {
		out.Write(line)
		return out.WriteByte('\n')
	}))
	return out.String()
}

// expectReports compares each report with a part of its text.
func expectReports(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("reported %q, want %q", got, want)
	}
}

func TestRequestsOfAllNodesComeInTheOrderOfTime(t *testing.T) {
	tr := newTrail(t)
	tr.seal("one", pair("a", second(0))+pair("c", second(20))+line("request", "f", second(40)))
	tr.seal("one", line("response", "f", second(70))+pair("next-month", second(86400)))
	tr.seal("two", pair("b", second(10))+line("request", "cut", second(25))+pair("e", second(31))+pair("d", second(30)))
	tr.expect("a b c cut? d e f next-month")
	expectReports(t, slices.Concat(tr.problems, tr.warnings))
}

func TestOnlyThePiecesOfThePeriodAreRead(t *testing.T) {
	tr := newTrail(t)
	for i := range 6 {
		tr.seal("one", pair(fmt.Sprint("a", i), second(100*i))+pair(fmt.Sprint("b", i), second(100*i+50)))
	}
	tr.Query = Query{Since: second(250), Until: second(350)}
	tr.expect("b2 a3")
	if !slices.Equal(tr.store.read, []uint64{3, 4}) || tr.store.requests != 1 {
		t.Errorf("read %v with %d requests", tr.store.read, tr.store.requests)
	}
}

func TestResponseAfterThePeriodIsFound(t *testing.T) {
	tr := newTrail(t)
	tr.seal("one", line("request", "slow", second(0))+line("request", "cut", second(1)))
	tr.seal("one", pair("later", second(15))+line("response", "slow", second(20)))
	tr.seal("one", pair("much-later", second(3600)))
	tr.Until = second(10)
	tr.expect("cut? slow")
	if !slices.Equal(tr.store.read, []uint64{1, 2}) {
		t.Errorf("read %v", tr.store.read)
	}
}

func TestSlowRequestOfABusyServerHasOneRow(t *testing.T) {
	tr := newTrail(t)
	var log strings.Builder
	log.WriteString(line("request", "slow", noon) + line("request", "cut", noon))
	const others = maxHeld / 2000
	for i := range others {
		log.WriteString(pair(fmt.Sprint(i, strings.Repeat("x", 1000)), noon.Add(time.Duration(i)*time.Millisecond)))
	}
	tr.seal("one", log.String()+line("response", "slow", second(80)))
	rows := tr.requests()
	unanswered := slices.DeleteFunc(slices.Clone(rows), func(r Request) bool { return r.Result != NoResponse })
	if len(rows) != others+2 || len(unanswered) != 1 || unanswered[0].Path != "cut" {
		t.Errorf("%d rows, and without a response: %v", len(rows), unanswered)
	}
}

func TestClockThatWasSetBackLosesNothing(t *testing.T) {
	tr := newTrail(t)
	tr.seal("one", pair("a", second(3600))+line("request", "b", second(3601))+line("response", "b", second(0))+pair("c", second(1)))
	tr.expect("a b c")
}

func TestLinesAreTheServersBytes(t *testing.T) {
	tr := newTrail(t)
	log := strings.ReplaceAll(pair("odd", noon), `"odd"}`, "\"\\u006fdd\xff\u202e\" }")
	for i, size := range []int{blockSize - 200, blockSize, 3*blockSize + 7, 10} {
		log += pair(strings.Repeat("x", size/2), second(1+i))
	}
	tr.seal("one", log)
	if got := tr.lines(); got != log {
		t.Errorf("got %d bytes, want %d: %.200q", len(got), len(log), got)
	}
}

func TestEntriesThatWereSealedTwiceAppearOnce(t *testing.T) {
	tr := newTrail(t)
	log := pair("a", second(0)) + pair("b", second(10))
	tr.seal("one", log)
	delete(tr.writers, "one")
	tr.seal("one", log+pair("c", second(20)))
	tr.expect("a b c")
	if got := tr.lines(); got != log+pair("c", second(20)) {
		t.Error(got)
	}
}

func threePieces(t *testing.T) *trail {
	tr := newTrail(t)
	for i, id := range []string{"a", "b", "c"} {
		tr.seal("one", pair(id, second(10*i)))
	}
	return tr
}

func TestDamagedPieceIsNamedAndHidesNoOther(t *testing.T) {
	tr := threePieces(t)
	bucket := &memory{name: "bucket", pieces: slices.Clone(tr.store.pieces)}
	damaged := &tr.store.pieces[1]
	damaged.Content = damaged.Content[1:]
	tr.expect("a c")
	expectReports(t, tr.problems, damaged.Name()+" in local: the piece is damaged")

	tr.Sources = append(tr.Sources, bucket)
	tr.expect("a b c")
	expectReports(t, tr.problems)
	expectReports(t, tr.warnings, "reading the copy in bucket")
	if !slices.Equal(bucket.read, []uint64{2}) {
		t.Errorf("read from the bucket: %v", bucket.read)
	}
}

func TestBrokenDownloadIsResumedAndADeadSourceIsGivenUp(t *testing.T) {
	tr := threePieces(t)
	tr.store.breaksAfter = 1
	tr.expect("a b c")
	expectReports(t, slices.Concat(tr.problems, tr.warnings))

	dead := &memory{name: "node", pieces: tr.store.pieces, breaksAfter: -1}
	tr.Sources = []auditfetch.Source{dead, tr.store}
	tr.expect("a b c")
	if dead.requests != maxFailures || len(tr.problems) > 0 {
		t.Errorf("%d requests, %q", dead.requests, tr.problems)
	}
}

func TestMissingPiecesAreProblemsUnlessTheyHaveExpired(t *testing.T) {
	tr := threePieces(t)
	tr.Heads = []audittrail.Piece{tr.store.pieces[2].Piece}
	tr.store.pieces = tr.store.pieces[1:2]
	tr.expect("b")
	expectReports(t, tr.problems, "piece 1 of one", "piece 3 of one")

	tr.KeptSince = second(5)
	tr.expect("b")
	expectReports(t, slices.Concat(tr.problems, tr.warnings), "piece 3 of one")
}

func TestPiecesOfAFormerKeyNeedThatKey(t *testing.T) {
	tr := threePieces(t)
	former := tr.identity
	tr.identity = must.Get(agekey.Generate())
	tr.seal("one", pair("d", second(30)))
	tr.Identities = []age.Identity{tr.identity}
	tr.expect("d")
	expectReports(t, tr.problems, "3 pieces are encrypted to other keys")
	tr.Identities = append(tr.Identities, former)
	tr.expect("a b c d")
}

func TestLinesThatCannotBeSearchedAreReported(t *testing.T) {
	tr := newTrail(t)
	tr.seal("one", pair("a", noon)+`{"type":"torn","text":"{\"auth"}`+"\n"+
		`<json:object name="request"></json:object>`+"\n"+`{"auth":{"disp`+"\n"+pair("b", second(1))+
		strings.Repeat(" ", maxLine+2*blockSize)+"\n"+pair("c", second(2)))
	tr.Paths = []string{"a", "c"}
	tr.expect("a c")
	expectReports(t, tr.warnings, "1 incomplete entry")
	expectReports(t, tr.problems, "jsonx", "2 lines that are no entries")
}

func TestErrorOfTheOutputEndsTheSearch(t *testing.T) {
	tr := threePieces(t)
	summary, err := tr.Lines(t.Context(), func([]byte) error { return io.ErrClosedPipe })
	if !errors.Is(err, io.ErrClosedPipe) || summary.Pieces == 3 {
		t.Errorf("%+v, %v", summary, err)
	}
}

const hostile = "a\x1b[2J\u009b\u202e\U000e0041\x7f\r\n ü"

func TestTableKeepsTheTextOfClientsInItsColumns(t *testing.T) {
	var out bytes.Buffer
	table := Table{Out: bufio.NewWriter(&out)}
	must.Do(table.Add(Request{Time: noon, Node: "prod-1", Person: "x  root", Login: "\x1b", Operation: "read", Path: hostile, Result: OK}))
	must.Do(table.Flush())
	const want = `TIME                  NODE    CLIENT  PERSON     LOGIN  OPERATION  RESULT  PATH
2027-01-31T12:00:00Z  prod-1  -       "x  root"  \x1b   read       ok      a\x1b[2J\u009b\u202e\U000e0041\x7f\r\n ü
`
	if out.String() != want {
		t.Errorf("got\n%s", &out)
	}
}

func TestJSONForATerminalIsPrintableAndMeansTheSame(t *testing.T) {
	var out bytes.Buffer
	w := bufio.NewWriter(&out)
	must.Do(WritePrintableLine(w, must.Get(json.Marshal(hostile))))
	must.Do(w.Flush())
	var got string
	must.Do(json.Unmarshal(out.Bytes(), &got))
	if got != hostile || out.String() != `"a\u001b[2J\u009b\u202e\udb40\udc41\u007f\r\n ü"`+"\n" {
		t.Errorf("%q", &out)
	}
}

func FuzzLines(f *testing.F) {
	f.Add(pair("a", noon), "a/*")
	f.Add(`{"time":"2027-01-31T12:00:00Z","type":"response","request":{"mount_point":"n/kv/","path":"kv/data/x","namespace":{"path":"n/"}},"response":{"data":{"error":1}}}`, "+/x")
	f.Fuzz(func(t *testing.T, text, word string) {
		for _, q := range []Query{{Paths: []string{word}}, {People: []string{word}}} {
			scanner{matcher: newMatcher(q), people: q.People}.parse("node", []byte(text), false)
		}
		for _, found := range (scanner{matcher: newMatcher(Query{}), keepsLines: true}).parse("node", []byte(text), false).found {
			if !json.Valid(found.line) {
				t.Errorf("took %q for an entry", found.line)
			}
		}
	})
}

func TestPiecesOfACopyAreLeftOut(t *testing.T) {
	const ofCopy, own = "20270101T000000Z-0000000c", "20270102T000000Z-0000000d"
	tr := newTrail(t)
	for i, id := range []lineage.ID{lineage.Unnamed, ofCopy, own} {
		name := []string{"ancestor", "copy", "own"}[i]
		tr.seal(name, "")
		tr.writers[name].Lineage = id
		tr.seal(name, pair(name, second(i)))
	}
	tr.expect("ancestor copy own")
	expectReports(t, slices.Concat(tr.problems, tr.warnings), "from 3 lineages")

	tr.Family = lineage.Of(lineage.Unnamed).Serving(own)
	tr.expect("ancestor own")
	expectReports(t, slices.Concat(tr.problems, tr.warnings), ofCopy+" are left out")
}
