package lineage

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyAMissingFileMeansTheUnnamedLineage(t *testing.T) {
	directory := t.TempDir()
	if got := Read(directory); got != Unnamed {
		t.Errorf("without a file: %q", got)
	}
	for _, id := range []ID{Unnamed, New(time.Now())} {
		must.NoError(t, Write(directory, id))
		if got := Read(directory); got != id {
			t.Errorf("got %q, want %q", got, id)
		}
	}
	must.NoError(t, os.WriteFile(filepath.Join(directory, fileName), []byte("../torn"), 0o644))
	if got := Read(directory); got != unreadable {
		t.Errorf("with a damaged file: %q", got)
	}
}

func TestFamilyChoosesItsOwnLineageAndThenItsLatestAncestor(t *testing.T) {
	family := &Family{Own: "6", Ancestors: []ID{"2", "4"}}
	for _, c := range []struct {
		withBackups []ID
		want        ID // empty: none
	}{
		{[]ID{"7", "6", "4"}, "6"},
		{[]ID{"2", "4", "5", "7"}, "4"},
		{[]ID{"0", "1", "3"}, "1"},
		{[]ID{"3", "5", "7"}, ""},
	} {
		if got, found := family.Choose(c.withBackups); got != c.want || found != (c.want != "") {
			t.Errorf("among %q: got %q, %v, want %q", c.withBackups, got, found, c.want)
		}
	}
}

func TestFamilyFollowsRestores(t *testing.T) {
	restoring := Of("1").Restoring("1").Restoring("1")
	for name, c := range map[string]struct{ got, want *Family }{
		"a repeated restore":           {restoring, &Family{Pending, []ID{"1"}}},
		"a finished restore":           {restoring.Serving("2"), &Family{"2", []ID{"1"}}},
		"the original is back":         {restoring.Serving("2").Serving("1"), &Family{"1", []ID{}}},
		"the file of an unknown one":   {Of("1").Restoring("2").Serving("3"), &Family{"3", []ID{"1", "2"}}},
		"a directory without a record": {(*Family)(nil).Restoring("1"), &Family{Pending, []ID{"1"}}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s: got %q, want %q", name, c.got, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("20270101T000000Z-0000000c\n"))
	f.Fuzz(func(t *testing.T, line []byte) {
		if id, _ := Parse(line); !form().MatchString(string(id)) {
			t.Errorf("%q gives %q", line, id)
		}
	})
}
