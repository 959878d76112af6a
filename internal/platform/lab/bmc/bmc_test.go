package bmc_test

import (
	"cmp"
	"crypto/tls"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
)

const (
	system   = "/redfish/v1/Systems/1"
	sessions = "/redfish/v1/SessionService/Sessions"
	iso      = "http://127.0.0.1/image.iso"
)

var client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}

type request struct{ method, path, body, etag, password string }

// send uses the right password unless the request names another.
func send(t testing.TB, b *bmctest.BMC, r request) (status int, body string) {
	t.Helper()
	sent, err := http.NewRequest(r.method, "https://"+b.Config.Address+r.path, strings.NewReader(r.body))
	if err != nil {
		t.Fatal(err)
	}
	sent.SetBasicAuth(bmc.Username, cmp.Or(r.password, b.Password))
	sent.Header.Set("If-Match", r.etag)
	response, err := client.Do(sent)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	content, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(content)
}

func TestWrongRequestsChangeNothing(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	_, before := send(t, b, request{method: "GET", path: system})
	const pxe = `{"Boot":{"BootSourceOverrideTarget":"Pxe"}}`
	for r, want := range map[request]int{
		{"PATCH", system, pxe, "", ""}:                                                    428,
		{"PATCH", system, pxe, `"old"`, ""}:                                               412,
		{"PATCH", system, pxe, "*", "wrong"}:                                              401,
		{"PATCH", system, `{"Boot":{"HttpBootUri":"x","Other":1}}`, "*", ""}:              400,
		{"PATCH", system, `{"Boot":{"BootSourceOverrideTarget":"Floppy"}}`, "*", ""}:      400,
		{"DELETE", system, "", "", ""}:                                                    405,
		{"GET", system + "/Bios", "", "", ""}:                                             404,
		{"POST", system + "/Actions/ComputerSystem.Reset", `{"ResetType":"Nmi"}`, "", ""}: 400,
	} {
		if got, body := send(t, b, r); got != want || !strings.Contains(body, `"MessageId":"Base.`) {
			t.Errorf("%v: got %d, want %d: %s", r, got, want, body)
		}
	}
	if _, after := send(t, b, request{method: "GET", path: system}); after != before {
		t.Errorf("the system has changed: %s", after)
	}
}

func TestFailedLoginsLockTheAccount(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	for _, password := range []string{"a", "b", "c", b.Password} {
		if got, _ := send(t, b, request{method: "GET", path: system, password: password}); got != 401 {
			t.Errorf("got %d", got)
		}
	}
}

func TestSessionsAreLimited(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	status := 0
	for range 9 {
		status, _ = send(t, b, request{method: "POST", path: sessions, body: `{"UserName":"admin","Password":"` + b.Password + `"}`})
	}
	if status != 503 || b.Sessions() != 8 {
		t.Errorf("status %d with %d sessions", status, b.Sessions())
	}
}

func run(t *testing.T, program string, arguments ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, arguments...)
	cmd.Env = []string{} // no proxy, and no bundle of certificates
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", program, err, out)
	}
	return string(out)
}

func TestRedfishtoolBootsTheMachine(t *testing.T) {
	b := bmctest.Start(t, bmctest.Options{})
	for _, command := range []string{"setBootOverride Once Pxe", "reset On"} {
		run(t, "redfishtool", append([]string{"-r", b.Config.Address, "-u", bmc.Username, "-p", b.Password,
			"-S", "Always", "-A", "Session", "Systems", "-1"}, strings.Fields(command)...)...)
	}
	if starts := b.Machine.Starts(); len(starts) != 1 || starts[0].Target != bmc.PXE || b.Sessions() != 0 {
		t.Errorf("starts %+v, %d sessions", starts, b.Sessions())
	}
}

func FuzzChangesNeverCrashTheBMC(f *testing.F) {
	f.Add(`{"Boot":{"HttpBootUri":null}}`)
	f.Add(`{"CertificateType":"PEM","CertificateString":"-----BEGIN CERTIFICATE-----"}`)
	b := bmctest.Start(f, bmctest.Options{})
	f.Fuzz(func(t *testing.T, body string) {
		for _, target := range [][2]string{{"PATCH", ""}, {"POST", "/Actions/ComputerSystem.Reset"},
			{"POST", "/SecureBoot/SecureBootDatabases/db/Certificates"}} {
			if status, text := send(t, b, request{target[0], system + target[1], body, "*", ""}); status >= 500 {
				t.Error(text)
			}
		}
	})
}

func BenchmarkChangeWithALongURL(b *testing.B) {
	server := bmctest.Start(b, bmctest.Options{})
	r := request{"PATCH", system, `{"Boot":{"HttpBootUri":"` + strings.Repeat("a", 10<<10) + `"}}`, "*", ""}
	for b.Loop() {
		if status, text := send(b, server, r); status != 204 {
			b.Fatal(text)
		}
	}
}
