package baseline

import (
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// A baseline lies on nodes for years, and hostcheck is newer or older than it: kinds keep their fields.
func TestBaselinesKeepTheirFields(t *testing.T) {
	all := surface.Promises{Schema: "document"}
	surface.Fields(all, Schema, reflect.TypeFor[documentJSON]())
	for _, k := range resource.Kinds {
		surface.Fields(all, Schema+" "+k.Name, reflect.TypeOf(k.New()))
	}
	surface.Keep(t, "baseline", all)
}
