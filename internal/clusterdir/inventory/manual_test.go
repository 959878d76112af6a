package inventory

import (
	"flag"
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var update = flag.Bool("update", false, "write the tables of docs/reference/directory.md")

func TestManualTables(t *testing.T) {
	schema := hclfile.SchemaOf(reflect.TypeFor[Inventory](), hclfile.Vocabulary{Formats: new(Inventory).formats()})
	keys := docstest.Keys[Inventory]("rack", schema)
	docstest.Tables(t, "inventory", docstest.KeyColumns, keys).Check(t, "directory", *update)
}
