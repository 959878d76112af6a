package surface_test

import (
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/appraise"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/metal"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/lab"
)

// Programs of users read these documents: what one has, each later one has too.
func TestSurfaceOfDocuments(t *testing.T) {
	all := surface.Promises{}
	for schema, document := range map[string]any{
		report.Schema:            report.Document{},
		image.ManifestSchema:     image.Result{},
		measure.Schema:           measure.Statement{},
		netboot.Schema:           netboot.Manifest{},
		"strongroom.metal/v1":    metal.Manifest{},
		lock.Schema:              lock.File{},
		statement.PredicateType:  statement.Predicate{},
		statement.Schema:         statement.Result{},
		inspect.Schema:           inspect.Inspection{},
		inspect.DiffSchema:       inspect.Diff{},
		attest.Schema:            attest.Document{},
		appraise.Schema:          appraise.Result{},
		bootstrap.ReportSchema:   bootstrap.Report{},
		bootstrap.EnvelopeSchema: bootstrap.Envelope{},
		snapshot.Schema:          snapshot.Manifest{},
		snapshot.RehearsalSchema: snapshot.Rehearsal{},
		"imagebuild lab status":  lab.Status{},
	} {
		all[schema] = "document"
		surface.Fields(all, schema, reflect.TypeOf(document), "json")
	}
	surface.Keep(t, "documents", all)
}
