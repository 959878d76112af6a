package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// mockCloud serves the APIs and the logins of all clouds, under their real names, in the test's network namespace.
//
// An account is an archive in testdata/cloud. Its comment is terraform.tfvars, each file's name is a pattern for requests,
// and the file is the answer, after an optional status. Every secret contains "hush". The line "# unreachable: HOST" in the
// comment gives a host a wrong certificate.
type mockCloud struct {
	account  atomic.Pointer[txtar.Archive]
	requests atomic.Int64
	patterns sync.Map
}

func (m *mockCloud) pattern(text string) *regexp.Regexp {
	compiled, found := m.patterns.Load(text)
	if !found {
		compiled, _ = m.patterns.LoadOrStore(text, regexp.MustCompile(text))
	}
	return compiled.(*regexp.Regexp)
}

func startMockCloud(t *testing.T) *mockCloud {
	hosts := []string{"iam.amazonaws.com", "route53.amazonaws.com", "login.microsoftonline.com", "management.azure.com"}
	for service := range strings.FieldsSeq("sts ec2 ebs autoscaling elasticloadbalancing kms s3 secretsmanager servicequotas") {
		hosts = append(hosts, service+".eu-central-1.amazonaws.com")
	}
	for service := range strings.FieldsSeq("oauth2 compute storage cloudkms cloudresourcemanager iam secretmanager serviceusage dns") {
		hosts = append(hosts, service+".googleapis.com")
	}
	nstest.ReplaceFile(t, "/etc/hosts", "127.0.0.1 "+strings.Join(hosts, " ")+"\n")
	ca := certtest.NewCA(t, certtest.Today())
	m := &mockCloud{}
	right := must.Get(tls.X509KeyPair(ca.Issue(certtest.Today(), hosts...)))
	wrong := must.Get(tls.X509KeyPair(ca.Issue(certtest.Today(), "other.example.net")))
	choose := func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if strings.Contains(string(m.account.Load().Comment), "# unreachable: "+hello.ServerName) {
			return &wrong, nil
		}
		return &right, nil
	}
	server := &httptest.Server{
		Listener: must.Get(net.Listen("tcp", "127.0.0.1:443")),
		Config:   &http.Server{Handler: m, ErrorLog: log.New(io.Discard, "", 0)},
		TLS:      &tls.Config{GetCertificate: choose},
	}
	server.StartTLS()
	t.Cleanup(server.Close)

	// The first link of each credential chain succeeds, so no chain gets as far as a metadata service.
	variables := map[string]string{
		"HOME": t.TempDir(), "SSL_CERT_FILE": writeTemporary(t, "ca.pem", string(ca.PEM)),
		"AWS_ACCESS_KEY_ID": "hush-id", "AWS_SECRET_ACCESS_KEY": "hush-key", "AWS_SESSION_TOKEN": "hush-session",
		"AWS_EC2_METADATA_DISABLED": "true",
		"AZURE_TENANT_ID":           "tenant", "AZURE_CLIENT_ID": "client", "AZURE_CLIENT_SECRET": "hush-client",
		"GOOGLE_APPLICATION_CREDENTIALS": writeTemporary(t, "login.json", `{"type": "authorized_user", "refresh_token": "hush-refresh"}`),
	}
	os.Clearenv() // this process runs only one test
	for name, value := range variables {
		t.Setenv(name, value)
	}
	return m
}

func (m *mockCloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.requests.Add(1)
	body, _ := io.ReadAll(r.Body)
	isLogin := strings.HasPrefix(r.Host, "oauth2.") || strings.HasPrefix(r.Host, "login.")
	if !isLogin && !strings.Contains(r.Header.Get("Authorization"), "hush") {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	request := r.Method + " " + r.Host + r.RequestURI + r.Header.Get("X-Amz-Target") + string(body)
	for _, file := range m.account.Load().Files {
		if m.pattern(file.Name).MatchString(request) {
			writeMockAnswer(w, strings.TrimSpace(string(file.Data)), string(body))
			return
		}
	}
	w.WriteHeader(http.StatusTeapot)
}

func writeMockAnswer(w http.ResponseWriter, answer, request string) {
	w.Header().Set("Content-Type", "application/json")
	first, rest, _ := strings.Cut(answer, " ")
	if status, err := strconv.Atoi(first); err == nil {
		w.WriteHeader(status)
		io.WriteString(w, rest)
		return
	}
	form, _ := url.ParseQuery(request)
	if denied, ok := strings.CutPrefix(answer, "echo, and deny "); ok {
		answer = strings.ReplaceAll(request, denied, "")
	}
	if denial, ok := strings.CutPrefix(answer, "simulate, and deny "); ok {
		answer = mockSimulation(form, denial)
	}
	if strings.HasPrefix(answer, "<") {
		answer = fmt.Sprintf("<%[1]sResponse>%[2]s</%[1]sResponse>", form.Get("Action"), answer)
	}
	io.WriteString(w, answer)
}

// mockSimulation allows all actions but one. The denial is that action, and optionally further elements of its result.
func mockSimulation(form url.Values, denial string) string {
	denied, details, _ := strings.Cut(denial, " ")
	var members strings.Builder
	for _, key := range slices.Sorted(maps.Keys(form)) {
		if !strings.HasPrefix(key, "ActionNames.member.") {
			continue
		}
		result := "<EvalDecision>allowed</EvalDecision>"
		if form.Get(key) == denied {
			result = "<EvalDecision>implicitDeny</EvalDecision>" + details
		}
		fmt.Fprintf(&members, "<member><EvalActionName>%s</EvalActionName>%s</member>", form.Get(key), result)
	}
	return "<SimulatePrincipalPolicyResult><EvaluationResults>" + members.String() + "</EvaluationResults></SimulatePrincipalPolicyResult>"
}
