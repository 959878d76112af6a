package scalinggroup

import (
	"strings"
	"testing"
)

func TestLineForEgressFitsTheRoot(t *testing.T) {
	for stated, want := range map[string][2]string{
		"":                                 {"add this line to the module block at ", `egress = ["idp.example.net:443"]`},
		`egress = []`:                      {"replace egress at ", `egress = ["idp.example.net:443"]`},
		`egress = ["10.3.0.0/16"]`:         {"replace egress at ", `egress = ["10.3.0.0/16", "idp.example.net:443"]`},
		`egress = concat(local.ours, [])`:  {"add this to the value of egress at ", `["idp.example.net:443"]`},
		`egress = ["idp.example.net:443"]`: {},
	} {
		root := newRoot()
		if err := root.add(RootFile, []byte("module \"vault\" {\n"+stated+"\nsource = \"x\"\n}\n")); err != nil {
			t.Fatal(err)
		}
		edit, text := (&Provider{root: root}).statedEgress().Allow([]string{"idp.example.net:443"})
		if place, _, _ := strings.Cut(edit, RootFile+":"); place != want[0] || text != want[1] {
			t.Errorf("%s: got %q and %q, want %q", stated, edit, text, want)
		}
	}
}
