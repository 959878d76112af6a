package hclfile_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// file uses each tag once. The tests of package node cover the messages, with the schema of node.hcl.
type file struct {
	Name    string        `hcl:"name" format:"lower case"`
	Count   int           `hcl:"count,optional" min:"1" max:"9" default:"3"`
	Every   time.Duration `hcl:"every,optional" min:"1h" max:"30d" default:"1d"`
	Colours []string      `hcl:"colours,optional" oneof:"red green" default:"red"`
	Limits  limits        `hcl:"limits,block" absent:"empty"`
	Stores  []store       `hcl:"store,block" kinds:"store"`
	Port    *port         `hcl:"port,block"`
}

type limits struct {
	Strict bool `hcl:"strict,optional" default:"true"`
}

type store struct {
	Type    string            `hcl:"type,label"`
	Options map[string]string `hcl:",remain"`
}

type port struct {
	Type string `hcl:"type,label"`
	MTU  int    `hcl:"mtu,optional" min:"576" max:"9000"`
	Bond *bond  `hcl:"bond,block" kind:"nested"`
}

type bond struct {
	Members []string `hcl:"members" min:"1"`
}

var vocabulary = hclfile.Vocabulary{
	Formats: map[string]hclfile.Format{
		"lower case": func(_, text string) (string, error) { return strings.ToLower(text), nil },
	},
	Kinds: map[string]hclfile.Kinds{"store": {Noun: "store", List: []hclfile.Schema{
		{Name: "disk", Keys: []hclfile.Key{{Name: "path", Default: "/srv"}, {Name: "sync", Type: hclfile.Bool}}},
	}}},
}

func decode(src string) (f file, at *hclfile.Block) {
	at = hclfile.Decode("file.hcl", []byte(src), hclfile.SchemaOf(reflect.TypeFor[file](), vocabulary), &f)
	return f, at
}

func TestTagsShapeTheResult(t *testing.T) {
	got, at := decode("name = \"A\"\nstore \"disk\" { sync = 1 }\nport \"bond\" {\nmtu = 9000\nmembers = \"eth0\"\n}")
	want := file{
		Name: "a", Count: 3, Every: 24 * time.Hour, Colours: []string{"red"}, Limits: limits{Strict: true},
		Stores: []store{{"disk", map[string]string{"path": "/srv", "sync": "true"}}},
		Port:   &port{Type: "bond", MTU: 9000, Bond: &bond{Members: []string{"eth0"}}},
	}
	if diff := cmp.Diff(want, got); diff != "" || at.Err() != nil {
		t.Errorf("%v (-want +got):\n%s", at.Err(), diff)
	}
	if at.Block("limits").Written() || !at.Block("port").Written() {
		t.Error("only port is written in the file")
	}
}

// A block with an unsupported label is left out of both, so that the index of a struct is that of its block.
func TestBlocksMatchTheirStructsAfterAnError(t *testing.T) {
	got, at := decode("name = \"a\"\nstore \"tape\" {}\nstore \"disk\" { path = \"/a\" }\nstore \"disk\" { sync = 2 }")
	blocks := at.Blocks("store")
	if len(got.Stores) != 2 || len(blocks) != 2 {
		t.Fatalf("%d structs, %d blocks", len(got.Stores), len(blocks))
	}
	if got.Stores[0].Options["path"] != "/a" || blocks[0].Start().Start.Line != 3 {
		t.Errorf("the first is %v at %v", got.Stores[0], blocks[0].Start())
	}
	if !blocks[0].Valid() || blocks[1].Valid() || at.Valid() {
		t.Errorf("only the first store is valid: %v", at.Err())
	}
}
