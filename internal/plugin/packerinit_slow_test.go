//go:build bake && slow

package plugin_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// forge stands in for GitHub: its API and the downloads of one release of one repository. Packer reaches it through a
// proxy, and trusts its CA certificate; both are set in the environment.
func forge(t *testing.T, repository, tag, assets string) (environment []string) {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("api.github.com/repos/"+repository+"/git/matching-refs/tags", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `[{"ref":"refs/tags/%s"}]`, tag)
	})
	mux.Handle("github.com/"+repository+"/releases/download/"+tag+"/", http.StripPrefix("/"+repository+"/releases/download/"+tag, http.FileServer(http.Dir(assets))))
	server := httptest.NewUnstartedServer(mux)
	cert, key, _ := certtest.SelfSigned(t, time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "github.com", "api.github.com")
	server.TLS = &tls.Config{Certificates: []tls.Certificate{must.Get(tls.X509KeyPair(cert, key))}}
	server.StartTLS()
	t.Cleanup(server.Close)
	authority := filepath.Join(t.TempDir(), "forge.pem")
	if err := os.WriteFile(authority, cert, 0o600); err != nil {
		t.Fatal(err)
	}

	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != "github.com:443" && r.Host != "api.github.com:443" {
			http.Error(w, "no way out", http.StatusForbidden)
			return
		}
		there, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer there.Close()
		here, _, err := w.(http.Hijacker).Hijack()
		if err != nil {
			return
		}
		defer here.Close()
		if _, err := io.WriteString(here, "HTTP/1.1 200 OK\r\n\r\n"); err != nil {
			return
		}
		go func() { io.Copy(there, here); there.Close() }()
		io.Copy(here, there)
	}))
	t.Cleanup(proxy.Close)
	return []string{"HTTPS_PROXY=" + proxy.URL, "https_proxy=" + proxy.URL, "NO_PROXY=", "no_proxy=", "SSL_CERT_FILE=" + authority, "PACKER_GITHUB_API_TOKEN="}
}

// initAndBake goes from a release to an image as a user does, with a template that does not name hostcheck.
func initAndBake(t *testing.T, dist string) {
	w := plugintest.New(t)
	online := forge(t, "strongroom/packer-plugin-strongroom", "v9.8.7", dist)
	for name, g := range generations() {
		if name == "gob" {
			continue // the wire is no matter of packer init
		}
		t.Run(name, func(t *testing.T) {
			w := g.at(t, w)
			w.PluginPath = t.TempDir()
			dir := w.Template(t, w.Vault(), "")
			file := filepath.Join(dir, "test.pkr.hcl")
			text := strings.Replace(plugintest.ReadFile(t, file), fmt.Sprintf("hostcheck        = %q\n", w.Hostcheck), "", 1) + `
packer {
  required_plugins {
    strongroom = {
      source  = "github.com/strongroom/strongroom"
      version = ">= 9.8.0"
    }
  }
}
`
			if strings.Contains(text, "hostcheck  ") {
				t.Fatal("the template names hostcheck")
			}
			if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
			initialize := w.Command(t, dir, "init", ".")
			initialize.Env = append(initialize.Env, online...)
			if _, code := plugintest.Run(t, initialize); code != 0 {
				t.Fatalf("packer init: exit status %d", code)
			}
			installed := filepath.Join(w.PluginPath, "github.com/strongroom/strongroom")
			if got, want := plugintest.Entries(t, installed), "packer-plugin-strongroom_v9.8.7_x5.0_linux_amd64 packer-plugin-strongroom_v9.8.7_x5.0_linux_amd64_SHA256SUM"; got != want {
				t.Errorf("packer init installed %q, want %q", got, want)
			}
			if name != "protobuf" {
				return // TestChain bakes with the other Packer.
			}
			build := w.Command(t, dir, "build", ".")
			build.Env = append(build.Env, systemPath)
			if _, code := plugintest.Run(t, build); code != 0 {
				t.Errorf("packer build: exit status %d", code)
			}
		})
	}
}
