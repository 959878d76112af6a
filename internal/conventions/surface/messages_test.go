package surface_test

import (
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/install"
)

// imagebuild meets nodes and installers of other releases, so a message keeps its members. A node refuses a parameter that it does not know,
// so a client may send a new one only if the user asks for what it does.
func TestMessagesKeepTheirFields(t *testing.T) {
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
		surface.Fields(all, name, reflect.TypeOf(message))
	}
	surface.Keep(t, "messages", all)
}
