package preflight

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyAReportInWhichEverythingWorksPasses(t *testing.T) {
	r := &Report{Subject: "a"}
	expect := func(want error) {
		t.Helper()
		if got := r.Err(); got != want {
			t.Errorf("%v: got %v, want %v", r.Findings, got, want)
		}
	}
	expect(ErrUnknown)
	r.Pass("login", "as %s", "root")
	expect(nil)
	r.Unknown("quota", errors.New("denied"), "ask")
	expect(ErrUnknown)
	r.Fail("media", hints.With(errors.New("no licence"), "buy one"), "unused")
	expect(ErrFails)
	var out strings.Builder
	must.NoError(t, r.WriteText(&out))
	want := `a
  works    login: as root
  UNKNOWN  quota: denied
           hint: ask
  FAILS    media: no licence
           hint: buy one

1 passed, 1 failed, 1 could not be determined.
`
	if out.String() != want {
		t.Errorf("got:\n%s", &out)
	}
	if got := string(must.Get(json.Marshal(r))); !strings.HasPrefix(got, `{"outcome":"fails","findings":[{"subject":"a"`) {
		t.Error(got)
	}
}

// serving is a transport that calls a handler.
func serving(handler http.HandlerFunc) http.RoundTripper {
	return transportFunc(func(r *http.Request) (*http.Response, error) {
		w := httptest.NewRecorder()
		handler(w, r)
		return w.Result(), nil
	})
}

func ask(through http.RoundTripper, method, path, body string) (string, error) {
	r := must.Get(http.NewRequest(method, "https://bmc.invalid"+path, strings.NewReader(body)))
	r.SetBasicAuth("root", "hush&basic")
	response, err := through.RoundTrip(r)
	if err != nil {
		return "", err
	}
	return string(must.Get(io.ReadAll(response.Body))), nil
}

func save(t *testing.T, rec *Recording, report *Report) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "answers.json")
	must.NoError(t, rec.Save(path, report))
	return path
}

func TestSavedFileContainsNoSecret(t *testing.T) {
	for _, body := range []string{
		`{"Oem":{"License":{"LicenseKey":"hush1","Key":"hush2"}},"LicenseString":"hush3"}`,
		`{"@odata.id":"/redfish/v1/SessionService/Sessions/hush4","Id":"hush4"}`,
		`{"Message":"hush-login, hush\u0026basic, hush-token, hush-cookie-value and hush-later are wrong"}`,
		`{"Image":"https://me:hush@5@host/a.iso?sig=hush6&X-Amz-Signature=hush7"}`,
		`{"access_token":"hush8","Credentials":{"Any":["hush9"]},"SNMP.1.AgentCommunity":"hush0"}`,
		`{"Password": "hush cut off`,
		`<Message>You are not authorized. Encoded authorization failure message: 4G-hush_hush</Message>`,
		"The Canonical String should have been\nx-amz-security-token:hush/+hush=\n",
		"<item><key>db_password</key>\n <value>hush1</value></item><member><Value>hush2</Value><Key>Token</Key></member>",
		`{"tags":{"store":"AccountName=a;AccountKey=hush/hush==;"}}`,
		`<a><SecretAccessKey>hush1</SecretAccessKey><SessionToken>hush2</SessionToken>hush&amp;basic</a>`,
		"eyJhush12345.hush12345.hush -----BEGIN PRIVATE KEY-----\nhush",
	} {
		rec := Record("check")
		through := rec.Transport(serving(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Auth-Token", "hush-token")
			w.Header().Set("Set-Cookie", "id=hush-cookie-value; Secure")
			w.Header().Set("Location", "/redfish/v1/SessionService/Sessions/hush-id")
			w.Header().Set("X-Vendor", "hush-vendor")
			io.WriteString(w, body)
		}))
		if got := must.Get(ask(through, "POST", "/login?token=hush-query", `{"Password":"hush-login"}`)); got != body {
			t.Errorf("the check received %s", got)
		}
		rec.Hide("hush-later")
		var report Report
		report.Fail("login", errors.New("hush-login is wrong"), "")
		if saved := string(must.Get(os.ReadFile(save(t, rec, &report)))); strings.Contains(saved, "hush") {
			t.Errorf("a secret was saved:\n%s", saved)
		}
	}
}

func TestReplayAnswersInOrderAndForAnyPassword(t *testing.T) {
	run := func(rec *Recording, next http.RoundTripper, password string, look func() (int, error)) string {
		through := rec.Transport(next)
		return fmt.Sprintln(ask(through, "POST", "/redfish/Sessions", `{"Password":"`+password+`"}`)) +
			fmt.Sprintln(ask(through, "POST", "/", "Action=A")) +
			fmt.Sprintln(ask(through, "POST", "/", "Action=A")) +
			fmt.Sprintln(ask(through, "DELETE", "/redfish/Sessions/"+password, "")) +
			fmt.Sprintln(Observe(rec, "port", look))
	}
	n := 0
	counter := serving(func(w http.ResponseWriter, _ *http.Request) {
		n++
		fmt.Fprint(w, n)
	})
	rec := Record("check")
	want := run(rec, counter, "redfish", func() (int, error) { return 0, errors.New("in use") })
	path := save(t, rec, &Report{})
	replay := must.Get(Replay(path, "check"))
	if got := run(replay, nil, "other", nil); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
	if _, err := ask(replay.Transport(nil), "POST", "/", "Action=B"); !errors.Is(err, ErrNotRecorded) {
		t.Errorf("another request: %v", err)
	}
	if _, err := Replay(path, "other"); err == nil || !strings.Contains(hints.Render(err), `saved by "check"`) {
		t.Errorf("another command: %v", err)
	}
}

func TestReplayReadsAFileThatAnEditorHasSaved(t *testing.T) {
	path := save(t, Record("check"), &Report{})
	edited := "\ufeff" + string(must.Get(os.ReadFile(path)))
	must.NoError(t, os.WriteFile(path, []byte(edited), 0o600))
	_, err := Replay(path, "check")
	must.NoError(t, err)
}

func TestReadOnlySendsOnlyHarmlessRequests(t *testing.T) {
	var received strings.Builder
	next := serving(func(_ http.ResponseWriter, r *http.Request) { io.Copy(&received, r.Body) })
	through := ReadOnly(next, func(_ *http.Request, body []byte) bool { return string(body) == "read" })
	must.Get(ask(through, "POST", "/", "read"))
	if _, err := ask(through, "POST", "/", "write"); !errors.Is(err, ErrNotReadOnly) || received.String() != "read" {
		t.Errorf("error %v, and the server received %q", err, &received)
	}
}

func FuzzRecording(f *testing.F) {
	f.Add([]byte(`{"first_contact":1,"command":"check","answers":[{"method":"GET","url":"https://bmc.invalid/","json":{"token":1}}]}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		var x redactor
		if clean := x.body(content); json.Valid(content) && !json.Valid(clean) {
			t.Errorf("the redaction broke the document: %s", clean)
		}
		if rec, err := parse(content, "check"); err == nil {
			_, _ = ask(rec.Transport(nil), "GET", "/", "")
		}
	})
}
