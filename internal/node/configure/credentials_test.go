package configure_test

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const storedCredentials = keystore.Directory + "/credentials"

func setting(name, value string) credential.Request {
	return credential.Request{Values: credential.Values{name: []byte(value)}, AllowUnencrypted: true}
}

func token(value string) credential.Request { return setting(node.CredentialToken, value) }

func signedBy(admin tls.Certificate, cluster string, r credential.Request) credential.Request {
	r.Vouchers = map[string]*configsig.Voucher{}
	for name, value := range r.Values {
		r.Vouchers[name] = must.Get(configsig.Sign(admin, configsig.Credential, credential.Digest(cluster, name, value)))
	}
	return r
}

func newWithToken(t *testing.T) *operated {
	m := newOperated(t)
	m.provide(node.CredentialToken, "source")
	must.NoError(t, m.boot())
	return m
}

func (m *operated) send(document []byte, r credential.Request) (*configure.Trial, error) {
	trial := must.Get(configure.BeginTrial(m.Root, document, false))
	must.NoError(m.t, trial.Send(r))
	_, err := configure.Run(m.t.Context(), m.Options)
	return trial, err
}

func (m *operated) change(r credential.Request) {
	m.t.Helper()
	trial, err := m.send(nil, r)
	must.NoError(m.t, err)
	must.NoError(m.t, trial.Accept())
}

func (m *operated) expectRefusal(r credential.Request, reason string) {
	m.t.Helper()
	trial, err := m.send(nil, r)
	if !strings.Contains(hints.Render(err), reason) {
		m.t.Errorf("got %v, want %q", err, reason)
	}
	m.revert(trial)
}

func (m *operated) expectToken(want string) {
	m.t.Helper()
	got, err := reference.Reader{Root: m.Root, Credentials: m.Credentials}.Credential(node.CredentialToken, 100)
	if string(got) != want {
		m.t.Errorf("the agent reads %q, %v, want %q", got, err, want)
	}
}

func (m *operated) expectTokenAtBoot(want string) {
	m.t.Helper()
	must.NoError(m.t, m.boot())
	m.expectToken(want)
}

func TestCredentialIsChangedRemovedAndRestored(t *testing.T) {
	m := newWithToken(t)
	for _, step := range []struct {
		request       credential.Request
		value, notice string
	}{
		{token("new"), "new", "source changes: " + node.CredentialToken},
		{credential.Request{}, "new", "has changed"},
		{token(""), "", "has removed"},
		{credential.Request{Restore: []string{node.CredentialToken}}, "source", ""},
		{token("source"), "source", ""},
	} {
		m.change(step.request)
		m.expectToken(step.value)
		m.expectTokenAtBoot(step.value)
		m.expectNotice(step.notice)
	}
}

func TestCredentialOnTrialEndsWithAReturnOrAPowerCut(t *testing.T) {
	m := newWithToken(t)
	m.change(token("kept"))
	must.Get(m.send(nil, token("abandoned")))
	trial := must.Get(m.send(nil, token("tried")))
	m.expectToken("tried")
	m.revert(trial)
	m.expectToken("kept")
	must.Get(m.send(nil, token("tried")))
	m.expectTokenAtBoot("kept")
}

func TestCredentialAndSentFileAreKeptTogetherOrNotAtAll(t *testing.T) {
	for _, fileWasKept := range []bool{false, true} {
		m := newWithToken(t)
		trial := must.Get(m.send([]byte(widened), token("new")))
		// This obstacle stops Accept before its last step.
		must.NoError(t, os.MkdirAll(m.Root+credential.NamesPath, 0o700))
		must.NoError(t, trial.Accept())
		must.NoError(t, os.Remove(m.Root+credential.NamesPath))
		if fileWasKept {
			m.expectBootWith(widened)
			m.expectToken("new")
			continue
		}
		must.NoError(t, os.Remove(m.Root+node.KeptConfigPath))
		m.expectTokenAtBoot("source")
		m.reload(widened, configure.Terms{})
		m.expectTokenAtBoot("source")
	}
}

func TestSourceHasTheLastWordOnACredential(t *testing.T) {
	m := newWithToken(t)
	m.change(token("new"))
	m.provide(node.CredentialToken, "")
	m.expectTokenAtBoot("new")
	m.provide(node.CredentialToken, "newer")
	m.expectTokenAtBoot("newer")
	m.provide(node.CredentialToken, "source")
	m.expectTokenAtBoot("source")
	m.expectNotice("")
}

func TestChangedKeyLeavesTheKeptFileAndGoesWithItsCertificate(t *testing.T) {
	m := newWithToken(t)
	m.reload(widened, configure.Terms{})
	cert, key := m.cluster.Issue(certtest.Today(), "node.example")
	request := setting(node.CredentialKey, string(key))
	request.Values[node.CredentialCert] = cert
	m.change(request)
	m.expectBootWith(widened)
	if !strings.Contains(m.material(), string(key)) {
		t.Error("the new key is not in use")
	}
	m.provide(node.CredentialCert, read(t, m.Credentials, node.CredentialCert)+"\n")
	m.expectBootWith(widened)
	if strings.Contains(m.material(), string(key)) {
		t.Error("the changed key is used with the source's certificate")
	}
}

func TestSecretNeedsConsentToReachAClearDisk(t *testing.T) {
	m := newWithToken(t)
	request := credential.Request{Values: token("new").Values}
	m.expectRefusal(request, "--allow-unencrypted")
	m.expectTokenAtBoot("source")
	m.change(credential.Request{Values: credential.Values{node.CredentialLogsCA: m.cluster.PEM}})
	m.change(token("first"))
	m.change(request)
	m.expectTokenAtBoot("new")
}

func TestCredentialThatIsNeededCannotBeRemoved(t *testing.T) {
	m := newWithToken(t)
	for _, name := range []string{node.CredentialKey, node.CredentialOperatorCA} {
		m.expectRefusal(setting(name, ""), "node.hcl needs the credential "+name)
	}
}

func TestRecordThatWasChangedOnTheDiskIsIgnored(t *testing.T) {
	encoded := func(value string) string { return `"` + base64.StdEncoding.EncodeToString([]byte(value)) + `"` }
	for _, replacement := range []string{encoded("other"), "null", "{"} {
		m := newWithToken(t)
		m.change(token("new"))
		put(t, m.Root, storedCredentials, edit(read(t, m.Root, storedCredentials), encoded("new"), replacement))
		m.expectTokenAtBoot("source")
		m.expectTokenAtBoot("source")
		m.expectNotice("could not be read or verified")
		m.startImageTrial()
		if m.boot() == nil {
			t.Error("an image on trial goes on without the credential")
		}
		m.change(token("again"))
		m.expectTokenAtBoot("again")
	}
}

func TestKeyThatASignedSeedShowsIsNoEvidence(t *testing.T) {
	m := newWithToken(t)
	m.change(token("new"))
	put(t, m.Root, "run/hostcheck/seed.json", `{"secrets":{"on_volumes":["`+node.CredentialKey+`"]}}`)
	must.Get(configure.Run(t.Context(), m.Options))
	m.expectToken("source")
}

func TestKeylessNodeFollowsSignaturesToANewOperatorsCA(t *testing.T) {
	m, first := newKeyless(t)
	second := m.newAdmin("etc/next.crt")
	m.provide(node.CredentialOperatorCA, read(t, m.Root, "etc/operators.crt"))
	m.provide(node.CredentialConfig, edit(keyless, `ca = "file:/etc/operators.crt"`, ""))
	must.NoError(t, m.boot())
	m.expectRefusal(token("new"), "neither an admin's signature")
	m.expectRefusal(signedBy(first, "staging", token("new")), "signature is invalid")
	next := read(t, m.Root, "etc/next.crt")
	m.expectRefusal(signedBy(second, "test", setting(node.CredentialOperatorCA, next)), "not an operator")

	m.change(signedBy(first, "test", setting(node.CredentialOperatorCA, read(t, m.Root, "etc/operators.crt")+next)))
	m.change(signedBy(second, "test", setting(node.CredentialOperatorCA, next)))
	m.change(signedBy(second, "test", token("new")))
	m.expectTokenAtBoot("new")
	if api, _, _ := m.api(); api.CA != next {
		t.Errorf("the API accepts\n%s", api.CA)
	}
}

func TestLockedStoreKeepsTheServerDownAndTheAPIUp(t *testing.T) {
	m := newWithToken(t)
	store := keystore.Store{Root: m.Root}
	partition := t.TempDir()
	must.NoError(t, os.MkdirAll(m.Root+keystore.UnitPath, 0o755))
	must.NoError(t, store.Unlock(partition))
	next := certtest.NewCA(t, certtest.Today()).PEM
	m.change(credential.Request{Values: credential.Values{node.CredentialToken: []byte("new"), node.CredentialOperatorCA: next}})
	if err := m.boot(); !strings.Contains(hints.Render(err), "partitions are locked") {
		t.Errorf("got %v", err)
	}
	if api, _, _ := m.api(); api.CA != string(next) {
		t.Error("the API accepts the CA that was replaced")
	}
	must.NoError(t, store.Unlock(partition))
	must.Get(configure.Run(t.Context(), m.Options))
	m.expectToken("new")
}

func TestFailedBootPrefersTheSourcesOperatorsToThoseOnTheDisk(t *testing.T) {
	m := newWithToken(t)
	next := string(certtest.NewCA(t, certtest.Today()).PEM)
	m.provide(node.CredentialOperatorCA, next)
	m.plant(operatedConfig, widened, true, nil)
	m.startImageTrial()
	if m.boot() == nil {
		t.Fatal("the boot has succeeded")
	}
	if api, _, _ := m.api(); api.CA != next {
		t.Error("the API accepts a CA that only the unencrypted partition names")
	}
}

func FuzzStoredCredentialsNeedEvidence(f *testing.F) {
	f.Add(`{"current":{"changes":{"strongroom.license":{"value":"YQ==","tags":[""],"voucher":{}}},"operators":[{}]}}`)
	f.Add(`{"next_with":"a","current":{"changes":{"../a":{}}}}`)
	f.Fuzz(func(t *testing.T, record string) {
		m := newOperated(t)
		must.NoError(t, keystore.Store{Root: m.Root}.Write("credentials", []byte(record)))
		must.NoError(t, m.boot())
		if values := must.Get(credential.Published(m.Root)); len(values) > 0 {
			t.Errorf("the node uses %v", values)
		}
	})
}

func TestOutageOfTheOperatorsCALeavesAKeylessNodeItsCredentials(t *testing.T) {
	m, admin := newKeyless(t)
	m.change(signedBy(admin, "test", token("new")))
	must.NoError(t, os.Remove(m.Root+"/etc/operators.crt"))
	m.expectTokenAtBoot("new")

	// A node does not become keyless by losing the store with its seed's keys.
	put(t, m.Root, "run/hostcheck/seed.json", `{"secrets":{"withheld":["`+node.CredentialToken+`"]}}`)
	if _, err := configure.Run(t.Context(), m.Options); err == nil {
		t.Error("the CA on the unencrypted partition has vouched for a secret of the seed")
	}
	m.expectToken("")
}

func TestSentFileOutlastsTheReturnToTheSourcesOperators(t *testing.T) {
	m, first := newKeyless(t)
	second := m.newAdmin("etc/next.crt")
	source := edit(keyless, `ca = "file:/etc/operators.crt"`, "")
	m.provide(node.CredentialOperatorCA, read(t, m.Root, "etc/operators.crt"))
	m.provide(node.CredentialConfig, source)
	must.NoError(t, m.boot())
	both := read(t, m.Root, "etc/operators.crt") + read(t, m.Root, "etc/next.crt")
	m.change(signedBy(first, "test", setting(node.CredentialOperatorCA, both)))
	sent := edit(source, "192.0.2.9", "198.51.100.66")
	m.reload(sent, m.vouch(second, configsig.Sent, sent))
	m.change(credential.Request{Restore: []string{node.CredentialOperatorCA}})
	m.expectBootWith(sent)
	m.expectBootWith(sent)
}

func TestReloadThatRevokesTheSignerOfACredentialSaysSo(t *testing.T) {
	m, admin := newKeyless(t)
	m.change(signedBy(admin, "test", token("new")))
	m.provide(node.CredentialConfig, edit(keyless, "00:AB:cd", admin.Leaf.SerialNumber.Text(16)))
	warnings := must.Get(m.send(nil, credential.Request{})).Warnings()
	for _, said := range [][]string{warnings.IfAccepted, warnings.IfFailed} {
		if !strings.Contains(fmt.Sprint(said), node.CredentialToken+": its signer's certificate is revoked") {
			t.Errorf("got the warnings %q", said)
		}
	}
}

func TestCertificateIsNotUsedWithoutItsUnverifiedKey(t *testing.T) {
	m := newWithToken(t)
	cert, key := m.cluster.Issue(certtest.Today(), "node.example")
	request := setting(node.CredentialKey, string(key))
	request.Values[node.CredentialCert] = cert
	m.change(request)
	put(t, m.Root, storedCredentials, edit(read(t, m.Root, storedCredentials), base64.StdEncoding.EncodeToString(key), "YQ=="))
	must.NoError(t, m.boot())
	m.expectNotice(node.CredentialCert + ", " + node.CredentialKey)
	m.expectRefusal(setting(node.CredentialCert, string(cert)), "belongs with "+node.CredentialKey)
	m.change(request)
}

func TestChangeDoesNotHideTheLossOfAnother(t *testing.T) {
	m := newWithToken(t)
	m.change(token("new"))
	put(t, m.Root, storedCredentials, "{")
	must.NoError(t, m.boot())
	other := setting(node.CredentialSnapshotToken, "other")
	m.expectRefusal(other, "cannot read its changes of "+node.CredentialToken)
	other.Restore = []string{node.CredentialToken}
	m.change(other)
	m.expectTokenAtBoot("source")
}

func TestCredentialOfAnUntidyRecordOutlastsTheNextReload(t *testing.T) {
	m := newWithToken(t)
	trial := must.Get(m.send(nil, token("new")))
	must.NoError(t, os.MkdirAll(m.Root+credential.NamesPath, 0o700)) // It stands for a disk that has just become full.
	must.NoError(t, trial.Accept())
	must.NoError(t, os.Remove(m.Root+credential.NamesPath))
	m.reload(widened, configure.Terms{})
	m.expectTokenAtBoot("new")
}
