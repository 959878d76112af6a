//go:build boot

package boot

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// TestBootOpenBao boots an image of OpenBao with other ports than the default: every must control passes, and the server works inside its sandbox: it initialises,
// unseals, serves secrets, and writes its audit log to the two devices of its configuration.
func TestBootOpenBao(t *testing.T) {
	if os.Getenv("OPENBAO_BINARY") == "" {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: OPENBAO_BINARY is not set; OpenBao cannot be built from its Go module, so give the path of a bao of 2.6 or later")
	}
	t.Parallel()
	ports := map[string]string{"api_port": "18200", "cluster_port": "18201", "agent_port": "19810"}
	if err := bake(t.Context(), recipe{name: "openbao", server: "openbao", parameters: ports}); err != nil {
		t.Fatal(err)
	}
	services, err := imagelab.ServicesOf(ports)
	if err != nil {
		t.Fatal(err)
	}
	node := startConfigured(t, imagelab.NodeConfig{Services: services, Config: qemu.Config{Disk: newDisk(t, filepath.Join(workDir, "openbao", "disk.raw")), UUID: qemu.NewUUID()}})
	requirePass(t, verdictOf(t, node))

	t.Run("it works inside its sandbox", func(t *testing.T) { useOpenBao(t, node) })
	t.Run("the node passes while it serves", func(t *testing.T) {
		before, _, err := node.Report(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		var next *report.Document
		if err := node.Poll(ctx, pollInterval, func(ctx context.Context) (err error) {
			next, _, err = node.Report(ctx)
			if err == nil && !next.Started.After(before.Started) {
				err = errors.New("the node has not been checked again")
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
		requirePass(t, next)
	})
	t.Run("only the ports of the image are open, and that of Raft to members only", func(t *testing.T) {
		found, err := node.Scan(t.Context(), append(scanned(), services.API, services.Raft, services.Telemetry))
		if err != nil {
			t.Fatal(err)
		}
		if want := []int{services.API, services.Telemetry}; !slices.Equal(found.Open, want) {
			t.Errorf("open ports %v, want %v", found.Open, want)
		}
	})
	t.Run("the power button shuts the node down", func(t *testing.T) { powerOff(t, node) })
	t.Run("its sandbox denied nothing", func(t *testing.T) { requireUndisturbed(t, node, "openbao") })
}

// requirePass requires the verdict pass at stage run, and logs the controls that do not pass.
func requirePass(t *testing.T, d *report.Document) {
	t.Helper()
	if d.Verdict == check.Pass && d.Stage == control.StageRun {
		return
	}
	for _, c := range d.Controls {
		if c.Outcome == control.Fail || c.Outcome == control.Unknown {
			t.Errorf("%s is %s: %+v", c.ID, c.Outcome, c.Observations)
		}
	}
	t.Fatalf("verdict %s at stage %s", d.Verdict, d.Stage)
}

// useOpenBao initialises the server as a cluster of one, and uses it.
func useOpenBao(t *testing.T, node *imagelab.Node) {
	var keys struct {
		KeysBase64 []string `json:"keys_base64"`
		RootToken  string   `json:"root_token"`
	}
	mustRequest(t, node, "", "PUT", "/v1/sys/init", map[string]any{"secret_shares": 1, "secret_threshold": 1}, &keys)
	mustRequest(t, node, "", "PUT", "/v1/sys/unseal", map[string]any{"key": keys.KeysBase64[0]}, nil)
	awaitServing(t, node)
	mustRequest(t, node, keys.RootToken, "POST", "/v1/sys/mounts/kv", map[string]any{"type": "kv"}, nil)
	mustRequest(t, node, keys.RootToken, "PUT", "/v1/kv/proof", map[string]any{"value": "kept"}, nil)
	var secret struct{ Data struct{ Value string } }
	mustRequest(t, node, keys.RootToken, "GET", "/v1/kv/proof", nil, &secret)
	if secret.Data.Value != "kept" {
		t.Errorf("the secret reads %q", secret.Data.Value)
	}
	var audit struct {
		Data map[string]struct{ Type string }
	}
	mustRequest(t, node, keys.RootToken, "GET", "/v1/sys/audit", nil, &audit)
	if got := slices.Sorted(maps.Keys(audit.Data)); !slices.Equal(got, []string{"file/", "syslog/"}) {
		t.Errorf("audit devices %q", got)
	}
	if status, body := send(t, node, keys.RootToken, "PUT", "/v1/sys/audit/third", map[string]any{"type": "file", "options": map[string]string{"file_path": "/var/lib/openbao/x"}}); status < 400 {
		t.Errorf("the API enabled an audit device: status %d %s", status, body)
	}
	if status, body := send(t, node, "", "PUT", "/v1/sys/generate-root/attempt", map[string]any{}); status < 400 {
		t.Errorf("an unauthenticated request can generate a root token: status %d %s", status, body)
	}
}

// awaitServing waits until a server is unsealed and serves.
func awaitServing(t *testing.T, node *imagelab.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if err := node.Poll(ctx, pollInterval, func(ctx context.Context) error {
		status, _, err := node.Get(ctx, node.Services.API, "/v1/sys/health")
		if err == nil && status != http.StatusOK {
			err = fmt.Errorf("the server is not active: health status %d", status)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
}

// mustRequest sends a request that must succeed, and decodes the response.
func mustRequest(t *testing.T, node *imagelab.Node, token, method, path string, body, answer any) {
	t.Helper()
	status, content := send(t, node, token, method, path, body)
	if status >= 300 {
		t.Fatalf("%s %s: status %d: %s", method, path, status, content)
	}
	if answer != nil {
		if err := json.Unmarshal(content, answer); err != nil {
			t.Fatalf("%s %s: %v", method, path, err)
		}
	}
}

func send(t *testing.T, node *imagelab.Node, token, method, path string, body any) (status int, content []byte) {
	t.Helper()
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	request, err := http.NewRequestWithContext(t.Context(), method, "https://"+node.Address(node.Services.API)+path, bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		request.Header.Set("X-Vault-Token", token)
	}
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: node.Trust(), DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		t.Fatal(fmt.Errorf("%s %s: %w", method, path, err))
	}
	defer response.Body.Close()
	content, err = io.ReadAll(io.LimitReader(response.Body, 1<<20))
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, content
}
