package redfish_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRefusedLoginsAreRecognised(t *testing.T) {
	for _, c := range []struct {
		refusal hook
		kind    error
		hint    string
	}{
		{refuse(400, "iLO.2.15.UnauthorizedLoginAttempt", ""), redfish.ErrLogin, "only once"},
		{reply(400, ""), redfish.ErrLogin, "only once"},
		{refuse(403, "Base.1.8.PasswordChangeRequired", ""), redfish.ErrLogin, "initial password"},
		{refuse(403, "Base.1.8.InsufficientPrivilege", ""), redfish.ErrLogin, "Administrator"},
		{refuse(400, "Base.1.4.CreateLimitReachedForResource", ""), redfish.ErrUnreachable, "unused sessions"},
		{refuse(403, "SMC.1.0.OemLicenseNotPassed", ""), redfish.ErrLicence, "licence"},
	} {
		s := newScripted(t)
		s.hooks["POST "+sessions] = times(1, c.refusal)
		_, err := redfish.Connect(t.Context(), s.config)
		wantError(t, err, c.kind, c.hint)
	}
}

func TestPasswordThatTheBMCQuotesIsHidden(t *testing.T) {
	for _, password := range []string{"plain", "two  spaces", strings.Repeat("long", 200)} {
		s := newScripted(t)
		s.config.Password = redfish.Password(password)
		s.hooks["POST "+sessions] = refuse(400, "Base.1.8.PropertyValueFormatError", "Invalid: "+password+".")
		_, err := redfish.Connect(t.Context(), s.config)
		wantError(t, err, redfish.ErrLogin, "PropertyValueFormatError")
		if strings.Contains(hints.Render(err), password[:3]) {
			t.Error(err)
		}
	}
}

func TestExpiredSessionIsRenewedOnce(t *testing.T) {
	s := newScripted(t)
	logins := 0
	s.hooks["POST "+sessions] = func(http.ResponseWriter, *http.Request, string) bool { logins++; return false }
	s.hooks["GET "+system] = times(3, reply(401, ""))
	m := connect(t, s.config)
	wantError(t, m.PowerOn(t.Context()), redfish.ErrLogin)
	must.NoError(t, m.PowerOn(t.Context()))
	s.wantChanges(t, reset)
	if logins != 3 {
		t.Errorf("%d logins", logins)
	}
}

func TestBMCWithoutSessionsGetsBasicAuthenticationUntilItRefuses(t *testing.T) {
	s := newScripted(t)
	s.hooks["POST "+sessions] = reply(405, "")
	s.hooks["GET "+system] = when(func(r *http.Request, _ string) bool { _, _, ok := r.BasicAuth(); return !ok }, reply(401, ""))
	refusals := 0
	s.hooks["POST "+reset] = when(func(*http.Request, string) bool { refusals++; return true }, reply(401, ""))
	m := connect(t, s.config)
	must.NoError(t, m.PowerOff(t.Context()))
	for range 3 {
		wantError(t, m.PowerOn(t.Context()), redfish.ErrLogin)
	}
	s.wantChanges(t)
	if refusals != 1 {
		t.Errorf("the password was refused %d times", refusals)
	}
}

func TestSessionIsClosedWhereverTheBMCNamesIt(t *testing.T) {
	for _, login := range []hook{
		reply(201, "", "X-Auth-Token", "token", "Location", "https://127.0.0.2"+sessions+"/9"),
		reply(201, `{"@odata.id":"`+sessions+`/9"}`, "X-Auth-Token", "token"),
	} {
		s := newScripted(t)
		s.hooks["POST "+sessions] = login
		must.NoError(t, connect(t, s.config).Close())
		s.wantChanges(t, "DELETE "+sessions+"/9")
	}
}

func TestRedirectsStayOnTheBMCAndKeepTheirMethod(t *testing.T) {
	other := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("another server got a request")
	}))
	defer other.Close()
	s := newScripted(t)
	s.hooks["POST "+sessions] = times(1, reply(307, "", "Location", other.URL))
	_, err := redfish.Connect(t.Context(), s.config)
	wantError(t, err, nil, "another server")

	s = newScripted(t)
	s.hooks["GET "+system] = times(1, reply(308, "", "Location", system+"/"))
	s.hooks["POST "+reset] = reply(302, "", "Location", system)
	wantError(t, connect(t, s.config).PowerOn(t.Context()), nil, "302")
}

func TestBusyBMCIsWaitedFor(t *testing.T) {
	s := newScripted(t)
	s.hooks["POST "+reset] = times(2, refuse(503, "Base.1.8.ServiceTemporarilyUnavailable", ""))
	must.NoError(t, connect(t, s.config).PowerOn(t.Context()))
}

func TestTasksAreFollowed(t *testing.T) {
	const monitor = "/redfish/v1/TaskService/Tasks/1"
	for _, c := range []struct {
		end     hook
		failure string
	}{
		{reply(204, ""), ""},
		{reply(404, ""), ""},
		{reply(200, `{"TaskState":"Completed"}`), ""},
		{reply(200, `{"TaskState":"Pending","Messages":[{"Message":"Task successfully scheduled."}]}`), ""},
		{reply(200, `{"TaskState":"Exception","Messages":[{"Message":"No space."}]}`), "No space."},
		{refuse(400, "Base.1.8.GeneralError", "No space."), "No space."},
	} {
		s := newScripted(t)
		s.hooks["POST "+db] = reply(202, "", "Location", monitor)
		steps := []hook{reply(202, ""), reply(200, `{"TaskState":"Running"}`), c.end}
		s.hooks["GET "+monitor] = func(w http.ResponseWriter, r *http.Request, body string) bool {
			defer func() { steps = steps[1:] }()
			return steps[0](w, r, body)
		}
		if _, err := connect(t, s.config).Enrol(t.Context(), newCertificate(t)); c.failure != "" {
			wantError(t, err, nil, c.failure)
			s.wantChanges(t)
		} else {
			must.NoError(t, err)
			s.wantChanges(t, "SecureBootEnable")
		}
		if len(steps) > 0 {
			t.Error("the task was not followed to its end")
		}
	}
}

func TestWaitingEnds(t *testing.T) {
	s := newScripted(t)
	s.hooks["POST "+reset] = reply(204, "") // and nothing happens
	m := connect(t, s.config)
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	wantError(t, m.PowerOn(ctx), context.DeadlineExceeded)

	s = newScripted(t)
	s.config.Timeout = 200 * time.Millisecond
	s.hooks["GET /redfish/v1"] = func(_ http.ResponseWriter, r *http.Request, _ string) bool { <-r.Context().Done(); return true }
	_, err := redfish.Connect(t.Context(), s.config)
	wantError(t, err, redfish.ErrUnreachable, "no answer within 200ms")
}

func TestResponsesAreLimited(t *testing.T) {
	for want, response := range map[string]string{
		"larger than 4 MiB": strings.Repeat(" ", 5<<20),
		"more than 512":     `{"Members":[` + strings.Repeat("{},", 300) + `{}],"Members@odata.nextLink":"/redfish/v1/Systems"}`,
		"not a JSON object": "<html>",
	} {
		s := newScripted(t)
		s.hooks["GET /redfish/v1/Systems"] = reply(200, response)
		_, err := redfish.Connect(t.Context(), s.config)
		wantError(t, err, nil, want)
	}
}

func TestOtherWebServerIsRecognised(t *testing.T) {
	for _, response := range []hook{reply(200, "<html>"), reply(200, ""), reply(200, "[]"), reply(200, "{}"), reply(404, "")} {
		s := newScripted(t)
		s.hooks["GET /redfish/v1"] = response
		_, err := redfish.Connect(t.Context(), s.config)
		wantError(t, err, redfish.ErrUnsupported, "Redfish is enabled")
	}
}

func TestMalformedCertificateHasARemedy(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	server.TLS.Certificates[0].Certificate = [][]byte{[]byte("not DER")}
	_, err := redfish.Connect(t.Context(), redfish.Config{Address: server.URL, Username: "a", Password: redfish.Password("b")})
	wantError(t, err, redfish.ErrCertificate, "a new certificate")
}

func FuzzResponsesGivePrintableResults(f *testing.F) {
	f.Add(false, `{"Model":"a\u001b[2Jb","PowerState":7,"Links":{"ManagedBy":[{"@odata.id":"@127.0.0.2/"}]}}`)
	f.Add(true, `{"error":{"message":"a\nb\u001b[2J"}}`)
	s := newScripted(f)
	m := connect(f, s.config)
	f.Fuzz(func(t *testing.T, failure bool, body string) {
		s.mu.Lock()
		s.hooks["GET "+system] = reply(map[bool]int{false: 200, true: 400}[failure], body)
		s.mu.Unlock()
		d, err := m.Describe(t.Context())
		text := strings.Replace(fmt.Sprint(d, hints.Render(err)), "\n  hint: ", "", 1)
		if strings.ContainsFunc(text, unicode.IsControl) {
			t.Errorf("%q", text)
		}
	})
}

func BenchmarkDescribeWithFortyPorts(b *testing.B) {
	s := newScripted(b)
	s.set(system, object{"EthernetInterfaces": link(system + "/Ports"), "Oem": strings.Repeat("x", 400<<10)})
	for i := range 40 {
		s.add(fmt.Sprint(system, "/Ports/", i), object{"MACAddress": fmt.Sprintf("52:54:00:00:00:%02x", i)})
	}
	m := connect(b, s.config)
	for b.Loop() {
		if d, err := m.Describe(b.Context()); len(d.MACs) != 40 {
			b.Fatal(d, err)
		}
	}
}
