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
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// makeRelease makes a release of this checkout for this platform, and returns the directory of its files. The version is greater than any that
// a template asks for.
func makeRelease(t *testing.T, env ...string) string {
	t.Helper()
	dist := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "../../tools/release", dist)
	cmd.Env = append(append(os.Environ(), "VERSION=9.8.7", "PLATFORMS="+runtime.GOOS+"/"+runtime.GOARCH), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("tools/release: %v\n%s", err, out)
	}
	return dist
}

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

// From a release to an image, as a user does it: packer init, packer build; nothing names hostcheck.
func TestPackerInit(t *testing.T) {
	w := plugintest.New(t)
	dist := makeRelease(t)
	want := "hostcheck-9.8.7-1.aarch64.rpm hostcheck-9.8.7-1.x86_64.rpm hostcheck_9.8.7_amd64.deb hostcheck_9.8.7_arm64.deb imagebuild_9.8.7_linux_amd64.zip packer-plugin-strongroom_v9.8.7_SHA256SUMS packer-plugin-strongroom_v9.8.7_x5.0_linux_amd64.zip strongroom_9.8.7_linux_amd64.tar.gz"
	if got := plugintest.Entries(t, dist); got != want {
		t.Errorf("the release has %q, want %q", got, want)
	}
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
			build := w.Command(t, dir, "build", ".")
			build.Env = append(build.Env, "PATH=/usr/sbin:/usr/bin:/sbin:/bin")
			if _, code := plugintest.Run(t, build); code != 0 {
				t.Errorf("packer build: exit status %d", code)
			}
		})
	}
}
