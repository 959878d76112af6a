package listener_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

const patience = 30 * time.Second

var here = operator.Node{NodeID: "node-1", BootID: "boot-1"}

// counting starts a node whose handlers only count their calls.
func counting(t *testing.T) (*operatortest.Site, *operatortest.Node, *atomic.Int32) {
	calls, handlers := new(atomic.Int32), worker.Handlers{}
	for _, op := range operator.Operations() {
		handlers[op.Name] = worker.Handle(func(_ context.Context, c *worker.Call, _ struct{}) (string, error) {
			calls.Add(1)
			return c.Operation, nil
		})
	}
	site := operatortest.NewSite(t)
	return site, site.Start(here.NodeID, handlers), calls
}

func codeOf(err error) operator.Code {
	if err == nil {
		return "ok"
	}
	return operator.ErrorOf(err).Code
}

// raw is a client that sends whatever a test tells it to.
type raw struct {
	*http.Client
	config  *tls.Config
	address string
}

func rawClient(t *testing.T, n *operatortest.Node, certificate *tls.Certificate) raw {
	config := &tls.Config{InsecureSkipVerify: true} // the tests of package client verify the node
	if certificate != nil {
		config.Certificates = []tls.Certificate{*certificate}
	}
	c := &http.Client{Transport: &http.Transport{TLSClientConfig: config}}
	t.Cleanup(c.CloseIdleConnections)
	return raw{c, config, n.Address}
}

func pairOf(p pki.Pair) *tls.Certificate {
	return new(must.Get(tls.X509KeyPair(p.Certificate, p.Key)))
}

func (r raw) hello() (hello operator.Hello, err error) {
	response, err := r.Get("https://" + r.address + operator.HelloPath)
	if err != nil {
		return hello, err
	}
	defer response.Body.Close()
	var answer struct {
		operator.Hello
		Error *operator.Error
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || answer.Error == nil {
		return answer.Hello, err
	}
	return hello, answer.Error
}

func (r raw) post(operation, body string) error {
	response, err := r.Post("https://"+r.address+operator.Path(operation), "application/json", strings.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return operator.ReadEvents(response.Body, func(e operator.Event) error {
		if e.Error != nil {
			return e.Error
		}
		return nil
	})
}

func (r raw) request() string {
	return string(must.Get(json.Marshal(operator.Request{ID: must.Get(r.hello()).RequestID, Node: here})))
}

func TestEachRoleAgainstEachOperation(t *testing.T) {
	site, n, calls := counting(t)
	var want []operator.Count
	for _, role := range operator.Roles() {
		c := site.Client(n, role)
		for _, op := range operator.Operations() {
			code, runs := operator.Forbidden, int32(0)
			if role.Includes(op.Role) {
				code, runs = "ok", 1
			}
			calls.Store(0)
			got, err := nodeclient.Call[string](t.Context(), c, op.Name, nil, nodeclient.Options{Expect: here})
			if codeOf(err) != code || calls.Load() != runs || err == nil && got != op.Name {
				t.Errorf("%s, %s: got %q and %v after %d calls, want %s", role, op.Name, got, err, calls.Load(), code)
			}
			want = append(want, operator.Count{Operation: op.Name, Role: string(role), Result: string(code), Total: 1})
		}
	}
	eventually.Succeeds(t, "every request is in the log and the counters", patience, func() error {
		counters, lines := must.Get(operator.ReadCounters(n.Counters)), strings.Split(n.Log(), "\n")
		for _, w := range want {
			if counters == nil || !slices.Contains(counters.Requests, w) || !slices.ContainsFunc(lines, func(l string) bool {
				return strings.Contains(l, fmt.Sprintf("operation=%s client=test-%s ", w.Operation, w.Role)) &&
					strings.Contains(l, "result="+w.Result)
			}) {
				return fmt.Errorf("%+v is missing", w)
			}
		}
		return nil
	})
}

func TestBadRequestsChangeNothing(t *testing.T) {
	site, n, calls := counting(t)
	admin := rawClient(t, n, pairOf(site.Issue(operator.Admin)))
	other := rawClient(t, n, pairOf(site.Issue(operator.Admin)))
	const named = `{"request_id":"ID","node_id":"node-1","boot_id":"boot-1"`
	for _, c := range []struct {
		name, operation, body string
		want                  operator.Code
	}{
		{"unknown operation", "shell", named + "}", operator.Unknown},
		{"path below an operation", "status/../reset", named + "}", operator.Unknown},
		{"empty", "reset", "", operator.Malformed},
		{"cut off", "reset", named, operator.Malformed},
		{"two requests", "reset", named + "}{}", operator.Malformed},
		{"a role of its own", "reset", named + `,"client":{"role":"admin"}}`, operator.Malformed},
		{"unknown parameter", "reset", named + `,"parameters":{"path":"/"}}`, operator.Malformed},
		{"parameters in a list", "reset", named + `,"parameters":[]}`, operator.Malformed},
		{"too large", "reset", named + "}" + strings.Repeat(" ", operator.MaxRequest), operator.TooLarge},
		{"no request id", "status", `{}`, operator.Malformed},
		{"invented request id", "reset", strings.Replace(named, "ID", "A", 1) + "}", operator.Repeated},
		{"another client's id", "reset", other.request(), operator.Repeated},
		{"no node", "reset", `{"request_id":"ID","boot_id":"boot-1"}`, operator.Malformed},
		{"no boot", "recover", `{"request_id":"ID","node_id":"node-1"}`, operator.Malformed},
		{"another node", "reset", strings.Replace(named, "node-1", "node-2", 1) + "}", operator.WrongNode},
		{"an earlier boot", "reboot", strings.Replace(named, "boot-1", "boot-0", 1) + "}", operator.WrongNode},
	} {
		body := strings.Replace(c.body, `"ID"`, `"`+must.Get(admin.hello()).RequestID+`"`, 1)
		if err := admin.post(c.operation, body); codeOf(err) != c.want || calls.Load() != 0 {
			t.Errorf("%s: got %s (%v) after %d calls, want %s", c.name, codeOf(err), err, calls.Load(), c.want)
		}
	}
	response := must.Get(admin.Get("https://" + n.Address + operator.Path(operator.Reset)))
	if response.Body.Close(); response.StatusCode != http.StatusBadRequest || calls.Load() != 0 {
		t.Errorf("GET gives %s", response.Status)
	}
}

func TestRequestRunsOnlyOnce(t *testing.T) {
	site, n, calls := counting(t)
	admin := rawClient(t, n, pairOf(site.Issue(operator.Admin)))
	request, results := admin.request(), make(chan error)
	for range 6 {
		go func() { results <- admin.post(operator.Reset, request) }()
	}
	codes := map[operator.Code]int{}
	for range 6 {
		codes[codeOf(<-results)]++
	}
	n.Restart()
	admin.CloseIdleConnections()
	codes[codeOf(admin.post(operator.Reset, request))]++
	if codes["ok"] != 1 || codes[operator.Repeated] != 6 || calls.Load() != 1 {
		t.Errorf("got %v after %d calls", codes, calls.Load())
	}
}

// issue signs a certificate of an admin after a change. Its chain includes the issuer's.
func issue(t testing.TB, issuer *tls.Certificate, change func(*x509.Certificate)) *tls.Certificate {
	c := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "holder", OrganizationalUnit: []string{"IT", operator.Admin.Unit()}},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	change(c)
	parent, key := c, must.Get(nodekey.New())
	signer, chain := any(key), [][]byte(nil)
	if issuer != nil {
		parent, signer, chain = issuer.Leaf, issuer.PrivateKey, issuer.Certificate
	}
	leaf := certtest.Sign(t, c, parent, key.Public(), signer)
	return &tls.Certificate{Certificate: append([][]byte{leaf.Raw}, chain...), PrivateKey: key, Leaf: leaf}
}

func TestOnlyValidCertificatesAreAccepted(t *testing.T) {
	site, n, _ := counting(t)
	asIs := func(*x509.Certificate) {}
	asCA := func(c *x509.Certificate) {
		c.IsCA, c.BasicConstraintsValid, c.Subject.CommonName = true, true, rand.Text()
	}
	ours, next := pairOf(site.Operators), issue(t, nil, asCA)
	cluster, branch, revokedBranch := issue(t, next, asCA), issue(t, next, asCA), issue(t, next, asCA)
	revoked := issue(t, ours, asIs)
	pem := func(c *tls.Certificate) string { return string(certificates.Encode([]*x509.Certificate{c.Leaf})) }
	n.Settings.CA, n.Settings.ClusterCA = n.Settings.CA+pem(next), pem(cluster)
	n.Settings.Block.Revoked = []string{revoked.Leaf.SerialNumber.Text(16), revokedBranch.Leaf.SerialNumber.Text(16)}
	n.Configure()
	const handshake = "" // the alert or the reset of the connection may arrive first
	for name, c := range map[string]*tls.Certificate{"first CA": issue(t, ours, asIs), "second CA": issue(t, next, asIs),
		"intermediate CA": issue(t, branch, asIs)} {
		if hello, err := rawClient(t, n, c).hello(); err != nil || hello.Client.Role != operator.Admin {
			t.Errorf("%s: got %+v, %v", name, hello, err)
		}
	}
	for name, c := range map[string]struct {
		certificate *tls.Certificate
		want        string
	}{
		"none":              {nil, handshake},
		"self-signed":       {issue(t, nil, asIs), handshake},
		"another CA":        {issue(t, issue(t, nil, asCA), asIs), handshake},
		"the cluster's CA":  {issue(t, cluster, asIs), handshake},
		"issued by a user":  {issue(t, pairOf(site.Issue(operator.Reader)), asIs), handshake},
		"for servers":       {issue(t, ours, func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }), handshake},
		"expired":           {issue(t, ours, func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Minute) }), "the node's clock shows"},
		"not valid yet":     {issue(t, ours, func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Minute) }), "the node's clock shows"},
		"revoked":           {revoked, "is revoked"},
		"of a revoked CA":   {issue(t, revokedBranch, asIs), "is revoked"},
		"nameless":          {issue(t, ours, func(c *x509.Certificate) { c.Subject.CommonName = "" }), "does not name its holder"},
		"of a mere section": {issue(t, ours, func(c *x509.Certificate) { c.Subject.OrganizationalUnit = []string{"admin"} }), "has no role"},
	} {
		_, err := rawClient(t, n, c.certificate).hello()
		if answered := errors.As(err, new(*operator.Error)); err == nil || answered == (c.want == handshake) ||
			!strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
	old := rawClient(t, n, issue(t, ours, asIs))
	old.config.MaxVersion = tls.VersionTLS12
	if _, err := old.hello(); err == nil {
		t.Error("TLS 1.2 is accepted")
	}
	eventually.Succeeds(t, "all refused handshakes are logged", patience, func() error {
		if got := strings.Count(n.Log(), "refused a connection"); got != 7 {
			return fmt.Errorf("got %d", got)
		}
		return nil
	})
}

func TestRevocationCountsOnAnOpenConnection(t *testing.T) {
	site, n, calls := counting(t)
	certificate := pairOf(site.Issue(operator.Admin))
	admin := rawClient(t, n, certificate)
	request := admin.request()
	n.Settings.Block.Revoked = []string{certificate.Leaf.SerialNumber.Text(16)}
	n.Configure()
	if err := admin.post(operator.Reset, request); codeOf(err) != operator.Unauthenticated || calls.Load() != 0 {
		t.Errorf("got %v", err)
	}
}

func TestNodeWithWrongClockAcceptsCertificateForItsTime(t *testing.T) {
	site, n, _ := counting(t)
	const skew = -20 * 365 * 24 * time.Hour
	n.Skew.Store(int64(skew))
	then := must.Get(pki.Issue(site.Operators, "holder", operator.Admin, time.Now().Add(skew), time.Hour))
	if _, err := rawClient(t, n, pairOf(then)).hello(); err != nil {
		t.Error(err)
	}
	_, err := site.Client(n, operator.Admin).Hello(t.Context())
	if err == nil || !strings.Contains(hints.Render(err), "clock shows "+time.Now().Add(skew).UTC().Format("2006")) {
		t.Errorf("got %v", err)
	}
}

func TestReadersAndStrangersCannotKeepAnAdminOut(t *testing.T) {
	following := make(chan struct{}, 100)
	site := operatortest.NewSite(t)
	n := site.Start(here.NodeID, worker.Handlers{
		operator.Logs: func(ctx context.Context, _ *worker.Call) (any, error) {
			following <- struct{}{}
			<-ctx.Done()
			return nil, nil
		},
		operator.Reset: func(context.Context, *worker.Call) (any, error) { return nil, nil },
	})
	reader := rawClient(t, n, pairOf(site.Issue(operator.Reader)))
	for range 8 {
		go reader.post(operator.Logs, reader.request())
		<-following
	}
	if err := reader.post(operator.Logs, reader.request()); codeOf(err) != operator.Busy {
		t.Errorf("a ninth operation gives %v", err)
	}
	var first net.Conn
	for i := range 80 {
		silent, idle := must.Get(net.Dial("tcp", n.Address)), must.Get(tls.Dial("tcp", n.Address, reader.config))
		defer silent.Close()
		defer idle.Close()
		if i == 0 {
			first = silent
		}
	}
	_ = first.SetReadDeadline(time.Now().Add(patience))
	if _, err := first.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the oldest idle connection is still open")
	}
	_, err := nodeclient.Call[any](t.Context(), site.Client(n, operator.Admin), operator.Reset, nil, nodeclient.Options{Expect: here})
	if err != nil || strings.Contains(n.Log(), "operation=logs client=test-reader request") {
		t.Errorf("got %v, and the log:\n%s", err, n.Log())
	}
}

func TestChangeOutlivesItsClientAndReadingDoesNot(t *testing.T) {
	gone, ended := make(chan struct{}), make(chan error)
	site := operatortest.NewSite(t)
	n := site.Start(here.NodeID, worker.Handlers{
		operator.Logs: func(ctx context.Context, c *worker.Call) (any, error) {
			c.Progress("started")
			<-ctx.Done()
			ended <- nil
			return nil, nil
		},
		operator.Restart: func(ctx context.Context, c *worker.Call) (any, error) {
			c.Progress("started")
			<-gone
			_, err := c.Write(make([]byte, 2<<20))
			ended <- errors.Join(ctx.Err(), err)
			return nil, nil
		},
	})
	for _, operation := range []string{operator.Logs, operator.Restart} {
		ctx, cancel := context.WithCancel(t.Context())
		_, err := nodeclient.Call[any](ctx, site.Client(n, operator.Operator), operation, nil,
			nodeclient.Options{Progress: func(string) { cancel() }})
		cancel()
		if err == nil || errors.Is(err, nodeclient.ErrOutcomeUnknown) != (operation == operator.Restart) {
			t.Errorf("%s: got %v", operation, err)
		}
		if operation == operator.Restart {
			close(gone)
		}
		if err := <-ended; err != nil {
			t.Errorf("%s: %v", operation, err)
		}
	}
	eventually.Succeeds(t, "the result of the restart is counted", patience, func() error {
		want := operator.Count{Operation: operator.Restart, Role: "operator", Result: "ok", Total: 1}
		if c := must.Get(operator.ReadCounters(n.Counters)); c == nil || !slices.Contains(c.Requests, want) {
			return fmt.Errorf("got %+v", c)
		}
		return nil
	})
}

func TestAnswerCarriesItemsDataAndHints(t *testing.T) {
	file := bytes.Repeat([]byte{0, 0xff, '\n'}, 1<<19)
	site := operatortest.NewSite(t)
	n := site.Start(here.NodeID, worker.Handlers{operator.Support: func(_ context.Context, c *worker.Call) (any, error) {
		c.Progress("a\x1b[2Jb")
		_, err := c.Write(file)
		return nil, errors.Join(err, c.Item(7), hints.With(errors.New("disk \x1b full"), "free some space"))
	}})
	var data bytes.Buffer
	var seen string
	c := site.Client(n, operator.Reader)
	_, err := nodeclient.Call[any](t.Context(), c, operator.Support, nil, nodeclient.Options{Data: &data,
		Progress: func(s string) { seen += s }, Item: func(item json.RawMessage) error { seen += string(item); return nil }})
	if got := seen + hints.Render(err); got != `a\x1b[2Jb7disk \x1b full`+"\n  hint: free some space" || !bytes.Equal(data.Bytes(), file) {
		t.Errorf("got %q and %d bytes", got, data.Len())
	}
	os.Remove(n.Socket("support"))
	if _, err := nodeclient.Call[any](t.Context(), c, operator.Support, nil, nodeclient.Options{}); codeOf(err) != operator.Unavailable {
		t.Errorf("without a worker: got %v", err)
	}
}

func TestWorkerChecksTheOrderAgain(t *testing.T) {
	_, n, calls := counting(t)
	reset := must.Get(operator.Find(operator.Reset))
	admin, request := operator.Client{Role: operator.Admin}, operator.Request{ID: "A", Node: here}
	for want, c := range map[operator.Code]struct {
		worker string
		order  operator.Order
	}{
		operator.Forbidden: {reset.Worker, operator.Order{Operation: reset.Name, Client: operator.Client{Role: "root"}, Request: request}},
		operator.Malformed: {reset.Worker, operator.Order{Operation: reset.Name, Client: admin, Request: operator.Request{ID: "A"}}},
		operator.Unknown:   {"status", operator.Order{Operation: reset.Name, Client: admin, Request: request}},
	} {
		conn := must.Get(net.Dial("unix", n.Socket(c.worker)))
		var answer operator.Event
		if err := errors.Join(json.NewEncoder(conn).Encode(c.order), json.NewDecoder(conn).Decode(&answer), conn.Close()); err != nil {
			t.Fatal(err)
		}
		if answer.Error == nil || answer.Error.Code != want || calls.Load() != 0 {
			t.Errorf("got %+v, want %s", answer, want)
		}
	}
}

func TestPortClosesWhenTheAPIIsTurnedOff(t *testing.T) {
	site, n, _ := counting(t)
	must.Get(site.Client(n, operator.Reader).Hello(t.Context()))
	os.Remove(filepath.Join(n.Directory, node.OperatorSettingsFile))
	eventually.Succeeds(t, "the port is closed", patience, func() error {
		conn, err := net.Dial("tcp", n.Address)
		if err != nil {
			return nil
		}
		conn.Close()
		return errors.New("it is open")
	})
}

// Readers can read the journal, and nothing can redact a file in base64.
func TestSentFileIsNotInTheJournal(t *testing.T) {
	site, n, _ := counting(t)
	content := strings.Repeat("QUJD", 40)
	parameters := map[string]any{"content": content, "forget": true}
	_, _ = nodeclient.Call[string](t.Context(), site.Client(n, operator.Admin), operator.Reload, parameters, nodeclient.Options{})
	if log := n.Log(); strings.Contains(log, content[:16]) || !strings.Contains(log, `forget\":true`) {
		t.Errorf("want the parameters without the file in:\n%s", log)
	}
}
