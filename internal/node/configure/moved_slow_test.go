//go:build slow

package configure_test

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/catalogue/settings/settingstest"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	serverconfig "github.com/strongroom/strongroom/internal/vault/config"
)

// movedServer is a real Vault with the files of a node, on the loopback interface.
type movedServer struct {
	client    *http.Client
	listeners []string // the API's first
	token     string
	blocks    string
	log       *proctest.Log
	config    *serverconfig.Settings
	consul    *proctest.Log // the requests that Consul got
}

// start configures a node, and starts and unseals the server with the result. Only paths and addresses are replaced.
func (d deployment) start(t *testing.T) *movedServer {
	t.Helper()
	product := servertest.Product()
	binary := servertest.Program(t)
	if strings.Contains(d.blocks, "service_registration") {
		servertest.SkipIfMinimal(t, binary, "the registration in Consul")
	}
	ca := certtest.NewCA(t, certtest.Today())
	pair, err := tls.X509KeyPair(ca.Issue(certtest.Today(), "127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	s := &movedServer{blocks: d.blocks, consul: &proctest.Log{}}
	consul := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(s.consul, "%s token=%s\n", r.URL.Path, r.Header.Get("X-Consul-Token"))
		io.WriteString(w, "[]")
	}))
	consul.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	consul.StartTLS()
	t.Cleanup(consul.Close)

	d.server = product.ID
	o, b := d.prepare(t, ca)
	content := configured(t, o, b)
	if s.config, err = serverconfig.Parse("vault.hcl", []byte(content)); err != nil {
		t.Fatal(err)
	}
	// Only Vault Enterprise for HSMs has this seal.
	content = regexp.MustCompile(`(?s)seal "pkcs11" \{.*?\n\}`).ReplaceAllString(content, "")
	// OpenBao opens its audit devices when it is initialised, and this host may have no syslog.
	content = regexp.MustCompile(`(?s)audit "syslog" .*?\n\}`).ReplaceAllString(content, "")
	ports := map[string]string{}
	line := regexp.MustCompile(`(?m)^( *(?:cluster_address|cluster_addr|api_addr|address) *= "(?:https://)?)[^"]*:(\d+)"`)
	head, rest, _ := strings.Cut(content, "service_registration")
	content = line.ReplaceAllStringFunc(head, func(text string) string {
		part := line.FindStringSubmatch(text)
		if ports[part[2]] == "" {
			ports[part[2]] = porttest.Address(t, "127.0.0.1")
		}
		if strings.HasPrefix(strings.TrimSpace(text), "address") {
			s.listeners = append(s.listeners, ports[part[2]])
		}
		return part[1] + ports[part[2]] + `"`
	})
	if rest != "" {
		content += "service_registration" + strings.Replace(rest, "consul.example:8501", consul.Listener.Addr().String(), 1)
	}
	for _, directory := range []string{product.Run, product.Data, product.Audit, plugins.Directory(product)} {
		content = strings.ReplaceAll(content, `"`+directory, `"`+o.Root+directory)
		if err := os.MkdirAll(o.Root+directory, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	put(t, o.Root, "moved.hcl", content)

	consulToken := "CONSUL_HTTP_TOKEN_FILE=" + o.Root + product.Run + "/settings/" + render.ConsulTokenFile
	s.log = servertest.Run(t, binary, filepath.Join(o.Root, "moved.hcl"), consulToken).Log
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(content)
		}
	})
	client := servertest.NewClient("https://"+s.listeners[0], ca.PEM)
	client.TLS.Certificates = []tls.Certificate{pair}
	client.Activate(t)
	s.client = client.HTTP
	s.token = client.Token
	return s
}

func (s *movedServer) call(method, path, body string, into any) error {
	request, err := http.NewRequest(method, "https://"+s.listeners[0]+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("X-Vault-Token", s.token)
	response, err := s.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= 300 {
		return errors.Join(err, fmt.Errorf("%s: %s: %.200s", path, response.Status, answer))
	}
	if into == nil {
		return nil
	}
	return json.Unmarshal(answer, into)
}

// hasItsSettings compares what the server says and does with its configuration.
func (s *movedServer) hasItsSettings(t *testing.T) {
	t.Helper()
	var state struct{ Data map[string]any }
	if err := s.call("GET", "sys/config/state/sanitized", "", &state); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"ui", "log_level", "log_format", "default_lease_ttl", "max_lease_ttl", "disable_performance_standby"} {
		got := state.Data[strings.Replace(name, "ui", "enable_ui", 1)]
		if number, ok := got.(float64); ok {
			got = int64(number)
		}
		if want := s.config.Values(name); len(want) > 0 && !serverconfig.Same(want[0].Text, fmt.Sprint(got)) {
			t.Errorf("%s is %v, want %s", name, got, want[0].Text)
		}
	}
	for _, address := range s.listeners {
		response, err := s.client.Get("https://" + address + "/v1/sys/health")
		if err != nil {
			t.Fatal(err)
		}
		if response.Body.Close(); response.StatusCode != http.StatusOK || response.Header.Get(settings.HSTS) == "" {
			t.Errorf("%s answers %s, %v", address, response.Status, response.Header)
		}
	}
	if s.config.Below(settings.Consul) != "" {
		eventually.Succeeds(t, "the server registers in Consul", time.Minute, func() error {
			want := "/v1/agent/service/register token=\n"
			if strings.Contains(s.blocks, "consul.token") {
				want = "/v1/agent/service/register token=" + consulToken
			}
			if !strings.Contains(s.consul.String(), want) {
				return errors.New(s.consul.String())
			}
			return nil
		})
	}
}

// ignored returns the settings of which the server says that it does not know them.
func (s *movedServer) ignored() (names []string) {
	for _, found := range regexp.MustCompile(`unknown or unsupported field (\w+)`).FindAllStringSubmatch(s.log.String(), -1) {
		names = append(names, found[1])
	}
	return names
}

func TestPublicDeploymentsRunOnARealServer(t *testing.T) {
	onlyForVault := regexp.MustCompile(`service_registration|autopilot_redundancy_zone|disable_performance_standby`)
	for _, d := range movedDeployments(t) {
		if servertest.Product().ID != "vault" && onlyForVault.MatchString(d.blocks) {
			continue
		}
		t.Run(d.name, func(t *testing.T) {
			t.Parallel()
			s := d.start(t)
			s.hasItsSettings(t)
			for _, name := range s.ignored() {
				// Vault 1.21.1 lacks the first, and no release needs the second.
				if name != "deny_slash_in_templated_paths" && name != "tls_prefer_server_cipher_suites" {
					t.Errorf("the server ignores %s", name)
				}
			}
		})
	}
}

// The server must read each setting in the form in which it is written.
func TestRealServerStartsWithEverySettingOfTheTable(t *testing.T) {
	// Google's sink would look for credentials outside this machine, and the namespaces need Vault Enterprise.
	// A listener with metrics_only would not report its health.
	left := regexp.MustCompile(`stackdriver|namespace_path|chroot_namespace|tls_disable_client_certs|metrics_only`)
	block := settingstest.Everything(servertest.Product().ID, left.MatchString)
	s := deployment{blocks: block, parameters: map[string]string{settings.ProxyCertificates: "on"}}.start(t)
	s.hasItsSettings(t)
	t.Logf("the server ignores %v", s.ignored())
}

func TestRealServerEnforcesTheListenerSettings(t *testing.T) {
	s := deployment{blocks: `server {
  listener "tcp" {
    max_request_size = 4096
    tls_max_version  = "tls12"
    custom_response_headers {
      "default" = { "X-Frame-Options" = ["DENY"], "X-Text" = ["${a} \" # %{b}"] },
      "404"     = { "X-Missing" = ["a", "b"] }
    }
  }
  listener "tcp" {
    address                            = "0.0.0.0:8300"
    tls_require_and_verify_client_cert = true
    tls_client_ca_file                 = "credential:strongroom.clients.ca"
  }
}`}.start(t)
	s.hasItsSettings(t)
	if err := s.call("PUT", "cubbyhole/a", `{"a": "`+strings.Repeat("a", 5000)+`"}`, nil); err == nil {
		t.Error("a request beyond max_request_size was accepted")
	}
	response, err := s.client.Get("https://" + s.listeners[0] + "/nothing")
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	got := fmt.Sprintln(response.TLS.Version == tls.VersionTLS12, response.Header["X-Frame-Options"], response.Header["X-Missing"], response.Header["X-Text"])
	if want := "true [DENY] [a; b] [${a} \" # %{b}]\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	anonymous := s.client.Transport.(*http.Transport).Clone()
	anonymous.TLSClientConfig.Certificates = nil
	if response, err := (&http.Client{Transport: anonymous}).Get("https://" + s.listeners[1] + "/v1/sys/health"); err == nil {
		response.Body.Close()
		t.Error("the further listener accepts a client without a certificate")
	}
}
