package surface_test

import (
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/harden/answerfile"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/adopt"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/fleet"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/reconcile/clusterstatus"
)

// Programs of users read these documents: what one has, each later one has too.
func TestSurfaceOfDocuments(t *testing.T) {
	all := surface.Promises{}
	for schema, document := range map[string]any{
		report.Schema:                       report.Document{},
		image.ManifestSchema:                image.Result{},
		measure.Schema:                      measure.Statement{},
		netboot.Schema:                      netboot.Manifest{},
		"strongroom.metal/v1":               answerfile.Manifest{},
		lock.Schema:                         lock.File{},
		statement.PredicateType:             statement.Predicate{},
		statement.Schema:                    statement.Result{},
		inspect.Schema:                      inspect.Inspection{},
		inspect.DiffSchema:                  inspect.Diff{},
		attest.Schema:                       attest.Document{},
		appraise.Schema:                     appraise.Result{},
		bootstrap.ReportSchema:              bootstrap.Report{},
		bootstrap.EnvelopeSchema:            bootstrap.Envelope{},
		snapshot.Schema:                     snapshot.Manifest{},
		snapshot.RehearsalSchema:            snapshot.Rehearsal{},
		"imagebuild lab status":             imagelab.Status{},
		scan.Schema:                         scan.Report{},
		fleet.Schema:                        fleet.Fleet{},
		"strongroom.adopt/v1":               adopt.Plan{},
		"strongroom.roles-plan/v1":          roles.Plan{},
		"strongroom.node-check/v1 file":     validate.Result{},
		"strongroom.rack-plan/v1 machine":   rack.Step{},
		"strongroom.rack-status/v1 machine": rack.Status{},
		clusterstatus.Schema:                clusterstatus.Report{},
	} {
		all[schema] = "document"
		surface.Fields(all, schema, reflect.TypeOf(document), "json")
	}
	surface.Keep(t, "documents", all)
}

// imagebuild meets nodes and installers of other releases, so a message keeps its members. A node refuses a parameter that it does not know,
// so a client may send a new one only if the user asks for what it does.
func TestSurfaceOfMessages(t *testing.T) {
	all := surface.Promises{}
	for _, op := range operator.Operations() {
		all["operation "+op.Name] = "operation"
	}
	for name, message := range map[string]any{
		"hello":               operator.Hello{},
		"request":             operator.Request{},
		"error":               operator.Error{},
		"event":               operator.Event{},
		"status":              operator.NodeStatus{},
		"logs parameters":     diagnose.Query{},
		"logs entry":          diagnose.Entry{},
		"probe":               diagnose.ProbeResult{},
		"survey parameters":   messages.SurveyParameters{},
		"survey":              messages.Survey{},
		"stop parameters":     messages.StopParameters{},
		"reload parameters":   messages.ReloadParameters{},
		"recover parameters":  messages.RecoverParameters{},
		"reset parameters":    messages.ResetParameters{},
		"stage parameters":    messages.StageParameters{},
		"stage":               messages.Staging{},
		"upgrade parameters":  messages.UpgradeParameters{},
		"archives item":       messages.StoredArchive{},
		"archives":            messages.Sinks{},
		"download parameters": messages.DownloadParameters{},
		"record parameters":   messages.RecordParameters{},
		"outcome":             messages.Outcome{},
		"downloaded":          messages.Downloaded{},
		"attest parameters":   messages.AttestParameters{},
		"attestation":         messages.Attestation{},
		"identify parameters": messages.IdentifyParameters{},
		"announce parameters": messages.AnnounceParameters{},
		"escrow":              messages.Escrow{},
		"unlock parameters":   messages.UnlockParameters{},
		"signing request":     messages.SigningRequest{},
		"install parameters":  messages.InstallParameters{},
		"seal parameters":     messages.SealParameters{},
		"seal":                messages.Seal{},
		"receipt parameters":  messages.ReceiptParameters{},
		"unseal parameters":   messages.UnsealParameters{},
		"ceremony parameters": messages.CeremonyParameters{},
		"convene parameters":  messages.ConveneParameters{},
		"approve parameters":  messages.ApproveParameters{},
		"challenge":           messages.Challenge{},
		"verdict":             messages.Verdict{},
		"connect parameters":  messages.ConnectParameters{},
		"remember parameters": messages.RememberParameters{},
		"installer message":   install.Message{},
		"installer reply":     install.Reply{},
	} {
		surface.Fields(all, name, reflect.TypeOf(message), "json")
	}
	surface.Keep(t, "messages", all)
}
