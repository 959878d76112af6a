package attestation

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// machine is a swtpm behind the operator's API.
type machine struct {
	*attesttest.Machine
	t      *testing.T
	node   shareapi.Node
	policy Policy
}

func boot(t *testing.T, f attesttest.Firmware) *machine {
	m := attesttest.Boot(t, attesttest.New(t), f)
	images := []measure.Statement{must.Get(measure.Parse(m.Measurements))}
	return &machine{m, t, shareapi.Node{Quote: m.Quote, Identify: m.Identify}, Policy{Images: images}}
}

func (m *machine) check(waived ...string) (Result, error) {
	site := operatortest.NewSite(m.t)
	node := site.Client(site.Start("first", m.node.Handlers()), operator.Holder)
	p := m.policy
	p.Waived = waived
	return Check(m.t.Context(), must.Get(node.Pin(m.t.Context())), p)
}

// passes takes a part of each warning after the first, which says that swtpm is virtual.
func (m *machine) passes(warnings ...string) {
	m.t.Helper()
	r, err := m.check()
	must.NoError(m.t, err)
	wantText(m.t, r.Warnings, append(warnings, "the hypervisor and its backups")...)
	if len(r.Warnings) != len(warnings)+1 || r.TPM == "" || r.SecureBoot == "" {
		m.t.Errorf("got %+v", r)
	}
}

// fails also requires that waiving this check, and no other, turns the refusal into a warning.
func (m *machine) fails(check, reason string, details ...string) {
	m.t.Helper()
	_, err := m.check(slices.DeleteFunc(Checks(), func(name string) bool { return name == check })...)
	wantText(m.t, err, append(details, reason, "--waive "+check)...)
	r, err := m.check(check)
	must.NoError(m.t, err)
	wantText(m.t, r.Warnings, fmt.Sprintf("waived the check %q", check), reason)
}

func TestMachineWithoutCertificatePassesOnlyWithoutCAs(t *testing.T) {
	m := boot(t, attesttest.Firmware{})
	m.passes("no endorsement certificate")
	m.policy.CAs = newCA(t, "Root", nil).alone()
	m.fails(Endorsement, "no endorsement certificate")
}

func TestSomeChecksCannotBeWaived(t *testing.T) {
	for want, change := range map[string]func(*machine){
		"without Secure Boot":  func(m *machine) { *m = *boot(t, attesttest.Firmware{SecureBootOff: true}) },
		"PCR 12":               func(m *machine) { attesttest.Extend(t, m.TPM, 12, [32]byte{1}) },
		"does not match PCR 7": func(m *machine) { attesttest.Extend(t, m.TPM, 7, [32]byte{1}) },
		"no event log":         func(m *machine) { m.EventLog = nil },
		"no TPM":               func(m *machine) { m.node = shareapi.Node{} },
		"another machine": func(m *machine) {
			m.node.Quote = func(ctx context.Context, nonce attest.Hex, _ []byte) ([]byte, error) {
				return m.Quote(ctx, nonce, attest.Binding("another key"))
			}
		},
	} {
		m := boot(t, attesttest.Firmware{})
		change(m)
		_, err := m.check(Checks()...)
		wantText(t, err, want)
	}
}

func TestUnexpectedImageIsRefused(t *testing.T) {
	m := boot(t, attesttest.Firmware{})
	m.policy = Policy{Earlier: m.policy.Images}
	m.fails(Image, "no measurements", "--attest")
	m.policy.Images = boot(t, attesttest.Firmware{Image: "newer"}).policy.Images
	m.fails(Image, "none of the expected images")
}

func TestMachineIsVettedByItsEventLog(t *testing.T) {
	boot(t, attesttest.Firmware{}).passes("no endorsement certificate")
	m := boot(t, attesttest.Firmware{EarlierProgram: "a boot menu"})
	m.fails(Image, "before the image", fmt.Sprintf("%x", sha256.Sum256([]byte("a boot menu"))), "straight from the disk")
}

func TestLoaderOfAnEarlierImageIsAccepted(t *testing.T) {
	behind := func(loader byte) []measure.Statement {
		k := measure.Kernel{Authenticode: measure.Digest{9}}
		return []measure.Statement{{Kernels: []measure.Kernel{k.StartedBy(measure.Loader{Name: "systemd-boot 257", Authenticode: measure.Digest{loader}})}}}
	}
	d := &attest.Document{PCRs: []attest.PCR{
		{Index: 4, SHA256: behind(1)[0].Kernels[0].PCR4[:]}, {Index: 7, SHA256: make([]byte, 32)}, {Index: 12, SHA256: make([]byte, 32)},
	}}
	wantText(t, Policy{Images: behind(2)}.checkImage(d), "pcr 4")
	must.NoError(t, Policy{Images: behind(2), Earlier: behind(1)}.checkImage(d))
}

func TestForeignAuthorityIsRefusedAndNoted(t *testing.T) {
	const name = "Microsoft Corporation UEFI CA 2011"
	m := boot(t, attesttest.Firmware{OptionROM: name})
	m.fails(Authority, name, "option-roms")

	d := must.Get(attest.Parse(must.Get(m.Quote(t.Context(), make([]byte, 16), nil))))
	r := must.Get(appraise.Verify(d, appraise.Expectation{Measurements: &m.policy.Images[0]}))
	wantText(t, r.Notes, "Secure Boot is on", name)
}

func TestMachineThatHasChangedSinceItsCheckGetsNoSecret(t *testing.T) {
	for _, pcr := range []int{4, 7, 11, 12} {
		m := boot(t, attesttest.Firmware{})
		site := operatortest.NewSite(t)
		api := site.Start("node-a", m.node.Handlers())
		node := must.Get(site.Client(api, operator.Holder).Pin(t.Context()))
		vetted := must.Get(Check(t.Context(), node, m.policy))
		send := func(*nodeclient.Node) error { return errors.New("the secret was sent") }
		wantText(t, vetted.SendToAttested(t.Context(), node, send), "was sent")
		attesttest.Extend(t, m.TPM, pcr, [32]byte{1})
		wantText(t, vetted.SendToAttested(t.Context(), node, send), "has changed")
	}
}

func TestSavedAttestationIsComparedWithEachImage(t *testing.T) {
	m := boot(t, attesttest.Firmware{})
	site := operatortest.NewSite(t)
	node := site.Client(site.Start("first", m.node.Handlers()), operator.Holder)
	document, _, err := quote(t.Context(), must.Get(node.Pin(t.Context())))
	must.NoError(t, err)
	failures := func(p Policy) int { return failedChecks(must.Get(p.Verify(document, appraise.Expectation{}))) }
	own := m.policy.Images
	newer := boot(t, attesttest.Firmware{Image: "newer"}).policy.Images
	if failures(Policy{Images: slices.Concat(newer, own)}) != failures(m.policy) {
		t.Error("the second image does not count")
	}
	if failures(Policy{Images: newer, Earlier: own}) <= failures(m.policy) {
		t.Error("an earlier image counts")
	}
}
