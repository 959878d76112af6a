package leftout

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var (
	noon  = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	three = []raftdata.Peer{{ID: "a", Address: "10.0.0.1:8201"}, {ID: "b", Address: "10.0.0.2:8201"}, {ID: "c", Address: "[fd00::3]:8201"}}
	fromA = Record{}.Recovered("a", three, three[:1], noon)
)

func excluded(r Record) (ids string) {
	for _, p := range three {
		if r.Excludes(p.ID) {
			ids += p.ID
		}
	}
	return ids
}

func TestTheLatestDecisionCountsInAnyOrder(t *testing.T) {
	for name, c := range map[string]struct {
		other Record
		want  string
	}{
		"nothing else is known":                  {nil, "bc"},
		"b is recovered later, unaware of a":     {Record{}.Recovered("b", three, three[1:2], noon.Add(time.Hour)), "ac"},
		"b was recovered earlier":                {Record{}.Recovered("b", three, three[1:2], noon.Add(-time.Hour)), "bc"},
		"b knows of a, and its clock is behind":  {fromA.Recovered("b", three, three[1:2], noon.Add(-time.Hour)), "ac"},
		"a returns to its copy":                  {fromA.Undone("a", three, noon), ""},
		"another node returns to a copy of them": {fromA.Undone("d", three, noon), "bc"},
	} {
		one, other := fromA.Merge(c.other), c.other.Merge(fromA)
		if excluded(one) != c.want || !one.Equal(other) {
			t.Errorf("%s: got %q and %q, want %q", name, excluded(one), excluded(other), c.want)
		}
	}
}

func TestOnlyASuccessorFreesAnAddressAndItStaysFree(t *testing.T) {
	unchanged := fromA.Seen(three[1], raftdata.Peer{ID: "c", Address: "10.0.0.2"}, raftdata.Peer{Address: "10.0.0.2"})
	if len(unchanged.Addresses()) != 2 {
		t.Errorf("a node that was left out, or has no id, has freed an address: %v", unchanged)
	}
	freed := fromA.Seen(raftdata.Peer{ID: "d", Address: "fd00::3"})
	for _, r := range []Record{freed.Merge(fromA), fromA.Merge(freed)} {
		if !slices.Equal(r.Addresses(), []string{"10.0.0.2:8201"}) || excluded(r) != "bc" {
			t.Errorf("got %v", r)
		}
	}
}

type nameServer struct{ failure error }

func (s nameServer) LookupNetIP(context.Context, string, string) ([]netip.Addr, error) {
	if s.failure != nil {
		return nil, s.failure
	}
	return []netip.Addr{netip.MustParseAddr("10.0.0.2")}, nil
}

func TestANameStaysFencedWhileTheNameServerFails(t *testing.T) {
	r := Record{"b": {LeftOut: true, Address: "b.example.net:8201"}}.Resolved(t.Context(), nameServer{})
	ips, err := r.IPs(t.Context(), nameServer{&net.DNSError{IsTimeout: true}})
	if fmt.Sprint(ips) != "[10.0.0.2]" || err != nil {
		t.Errorf("without the name server: got %v and %v", ips, err)
	}
	ips, err = r.IPs(t.Context(), nameServer{&net.DNSError{IsNotFound: true}})
	if ips != nil || err != nil {
		t.Errorf("with a deleted name: got %v and %v", ips, err)
	}
}

func large(decisions int) Record {
	r := Record{}
	for i := range decisions {
		r[fmt.Sprint("node-", i)] = Decision{LeftOut: true, At: noon.Add(-time.Duration(i+1) * time.Hour), By: "a"}
	}
	return r
}

func TestAFullRecordDropsItsOldestDecisions(t *testing.T) {
	r := large(maxDecisions).Merge(fromA)
	if len(r) != maxDecisions || excluded(r) != "bc" || r.Excludes(fmt.Sprint("node-", maxDecisions-1)) {
		t.Errorf("got %d decisions, which exclude %q", len(r), excluded(r))
	}
}

func TestUpdateReplacesADamagedFileButNotANewerOne(t *testing.T) {
	path := filepath.Join(t.TempDir(), "record")
	must.NoError(t, os.WriteFile(path, []byte("{"), 0o644))
	must.Get(Update(path, fromA.Merge))
	if !must.Get(Read(path)).Equal(fromA) {
		t.Error("the damaged file was not replaced")
	}
	must.NoError(t, os.WriteFile(path, []byte(`{"schema": "strongroom.recoveries/v2"}`), 0o644))
	r, err := Update(path, fromA.Merge)
	if !errors.Is(err, stored.ErrNewer) || !r.Equal(fromA) || !strings.Contains(string(must.Get(os.ReadFile(path))), "v2") {
		t.Errorf("got %v and %v", r, err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(must.Get(fromA.Encode()))
	f.Fuzz(func(t *testing.T, content []byte) {
		r, err := Decode(content)
		if err == nil && !r.Merge(fromA).Equal(fromA.Merge(r)) {
			t.Error("the merge depends on the order")
		}
	})
}

func BenchmarkDecode(b *testing.B) {
	content := must.Get(large(50).Encode())
	for b.Loop() {
		must.Get(Decode(content))
	}
}
