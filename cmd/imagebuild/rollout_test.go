package main

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

// liveNode is one node on this host: the server's API and the agent on one port.
func liveNode(t *testing.T) (port string) {
	t.Helper()
	page, err := os.ReadFile("../../internal/catalogue/report/testdata/fail.json")
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		switch {
		case r.URL.Path == "/report" && user == "ops" && password == "swordfish":
			_, _ = w.Write(page)
		case r.URL.Path == "/metrics" && user == "ops" && password == "swordfish": // The node keeps no shares.
		case r.URL.Path == "/report":
			w.WriteHeader(http.StatusUnauthorized)
		case r.Header.Get("X-Vault-Token") != "s.rollout":
			w.WriteHeader(http.StatusForbidden)
		case strings.HasSuffix(r.URL.Path, "/raft/configuration"):
			fmt.Fprint(w, `{"data": {"config": {"servers": [{"node_id": "n1", "address": "127.0.0.1:8201", "leader": true, "voter": true}]}}}`)
		default:
			fmt.Fprint(w, `{"data": {"failure_tolerance": 0, "servers": {"n1": {"healthy": true}}}}`)
		}
	}))
	t.Cleanup(server.Close)
	authority := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("VAULT_ADDR", server.URL)
	t.Setenv("VAULT_CACERT", authority)
	t.Setenv("VAULT_TOKEN", "s.rollout")
	_, port, err = net.SplitHostPort(server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	return port
}

func imageOf(t *testing.T, root string) string {
	t.Helper()
	dir := t.TempDir()
	manifest := fmt.Sprintf(`{"schema": "strongroom.image/v1", "version": "2.0.0", "feature_level": 6, "root_hash": %q}`, root)
	if err := os.WriteFile(filepath.Join(dir, "manifest.json"), []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestRolloutPlan(t *testing.T) {
	port := liveNode(t)
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("swordfish\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	base := []string{"rollout", "--image", imageOf(t, strings.Repeat("b", 64)), "--api-port", port, "--agent-port", port}
	var out, stderr bytes.Buffer
	if code := run(append(base, "--agent-user", "ops", "--agent-password-file", password), &out, &stderr); code != exitOK {
		t.Fatalf("exit %d: %s", code, stderr.String())
	}
	row := strings.Fields(strings.Split(out.String(), "\n")[1])
	if row[0] != "n1" || row[2] != "active" || row[len(row)-2] != "fail" || row[len(row)-1] != "1" {
		t.Errorf("plan:\n%s", out.String())
	}
	out.Reset()
	if code := run(base, &out, &stderr); code != exitOK || !strings.Contains(out.String(), "401") || !strings.Contains(out.String(), "unknown") {
		t.Errorf("without the agent's password: exit %d\n%s", code, out.String())
	}
	// One node cannot be spared: the command is not run.
	ran := filepath.Join(t.TempDir(), "ran")
	stderr.Reset()
	code := run(append(base, "--agent-user", "ops", "--agent-password-file", password, "--yes", "--", "touch", ran), &out, &stderr)
	if _, err := os.Stat(ran); code != exitFailure || err == nil || !strings.Contains(stderr.String(), "nothing was changed: n1 is the only member") {
		t.Errorf("exit %d: %s", code, stderr.String())
	}
}

func TestRolloutRefuses(t *testing.T) {
	t.Setenv("VAULT_TOKEN", "")
	t.Setenv("HOME", t.TempDir())
	image := imageOf(t, strings.Repeat("b", 64))
	foreign := t.TempDir()
	if err := os.WriteFile(filepath.Join(foreign, "manifest.json"), []byte(`{"schema": "other/v1"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args []string
		code int
		want []string
	}{
		{[]string{"--agent-user", "ops", "--api-port", "0", "--timeout", "0s", "--size", "-1"}, exitUsage,
			[]string{"--image", "require each other", "--api-port: 0 is not a port", "--timeout", "--size: -1"}},
		{[]string{"--image", image, "./replace.sh"}, exitUsage, []string{`unexpected argument "./replace.sh": write COMMAND after --`}},
		{[]string{"--image", image}, exitFailure, []string{"VAULT_TOKEN"}},
		{[]string{"--image", foreign}, exitFailure, []string{"is not an image manifest"}},
		{[]string{"--image", t.TempDir()}, exitFailure, []string{"manifest.json"}},
	} {
		var out, stderr bytes.Buffer
		if code := run(append([]string{"rollout"}, c.args...), &out, &stderr); code != c.code {
			t.Errorf("%q: exit %d, want %d", c.args, code, c.code)
		}
		for _, want := range c.want {
			if !strings.Contains(stderr.String(), want) {
				t.Errorf("%q: %s\nwant %s", c.args, stderr.String(), want)
			}
		}
	}
}

// The command learns which node goes, and its failure is told.
func TestReplaceBy(t *testing.T) {
	var out bytes.Buffer
	m := rollout.Member{ID: "n1", Host: "10.0.0.1"}
	r := rollout.Rollout{Target: rollout.Target{Version: "2.0.0"}}
	command := []string{"sh", "-c", `echo "$STRONGROOM_NODE_ID $STRONGROOM_NODE_HOST $STRONGROOM_IMAGE_VERSION"; exit 3`}
	r.ReplaceWith(rollout.Replacement{Destroy: command}, execTo(&out, os.Environ()))
	err := r.Replace(t.Context(), m)
	if out.String() != "n1 10.0.0.1 2.0.0\n" || err == nil || hints.Render(err) != "sh: exit status 3" {
		t.Errorf("%q, %v", out.String(), err)
	}
}

func TestRolloutInPlaceChecksNodeConfig(t *testing.T) {
	encrypted := manifestWith(t, func(p map[string]string) { p["data_encryption"] = "tpm" })
	t.Setenv("VAULT_TOKEN", "")
	t.Setenv("HOME", t.TempDir())
	for content, want := range map[string]string{
		checkedNode: "VAULT_TOKEN", // The partitions exist, so the file needs no recovery block.
		checkedNode + "logs { receiver = \"https://10.1.3.4:19532\" }\n": "without log shipping",
	} {
		code, _, stderr := cli("rollout", encrypted, "--in-place", "--node-config", writeTemporary(t, "node.hcl", content))
		if code != exitFailure || !strings.Contains(stderr, want) {
			t.Errorf("exit %d, want %q in:\n%s", code, want, stderr)
		}
	}
}

// pipeWith returns a name such as a shell gives to <(COMMAND). Its content can be read only once.
func pipeWith(t *testing.T, content string) string {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	defer w.Close()
	if _, err := w.WriteString(content); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("/dev/fd/%d", r.Fd())
}

func TestNodeHCLMayComeFromAPipe(t *testing.T) {
	port, image := liveNode(t), manifestWith(t, func(map[string]string) {})
	for _, command := range [][]string{
		{"rollout", image, "--api-port", port, "--agent-port", port, "--node-config"},
		{"node", "check", "--image", image},
		{"node", "seed", "--image", image, "--output", filepath.Join(t.TempDir(), "seed.iso")},
	} {
		if code, _, stderr := cli(append(command, pipeWith(t, checkedNode))...); code != exitOK {
			t.Errorf("%q: exit %d\n%s", command, code, stderr)
		}
	}
}
