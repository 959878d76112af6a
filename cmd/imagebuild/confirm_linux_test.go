package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// watchedNode starts an active node as the current context. It counts the requests that would change it.
func watchedNode(t *testing.T) (address string, changes *atomic.Int32) {
	changes = new(atomic.Int32)
	handlers := worker.Handlers{
		operator.Status: func(_ context.Context, c *worker.Call) (any, error) {
			return operator.NodeStatus{Node: c.Node, Image: operator.Image{FeatureLevel: feature.Current}}, nil
		},
		operator.Survey: func(_ context.Context, c *worker.Call) (any, error) {
			return messages.Survey{Node: c.Node, Cluster: "prod", Condition: cluster.Active}, nil
		},
	}
	for _, op := range operator.Operations() {
		if op.Effect != operator.Reads {
			handlers[op.Name] = func(context.Context, *worker.Call) (any, error) {
				changes.Add(1)
				return messages.Outcome{Condition: cluster.Active}, nil
			}
		}
	}
	site := operatortest.NewSite(t)
	n := site.Start("node-a", handlers)
	t.Setenv(nodeclient.FileVariable, site.ContextFile(site.Issue(operator.Admin)))
	t.Setenv(nodeclient.ContextVariable, "")
	return n.Address, changes
}

// process returns this program as imagebuild; see TestMain.
func process(line string) *exec.Cmd {
	return &exec.Cmd{Path: must.Get(os.Executable()), Args: strings.Fields("imagebuild " + line)}
}

func TestDryRunSendsNoChangingRequest(t *testing.T) {
	address, changes := watchedNode(t)
	contexts := must.Get(os.ReadFile(os.Getenv(nodeclient.FileVariable)))
	for _, command := range []string{
		"node restart", "node reboot", "node reload", "node reset --abandon", "node cancel-upgrade", "node forget-images",
		"node recover generate-root", "node recover discard-copies", "snapshot take",
	} {
		for _, format := range textOrJSON {
			code, out, stderr := cli(append(strings.Fields(command), "-n", address, "--dry-run", "--yes", "--format", format)...)
			namesTarget := strings.Contains(out, address) && strings.Contains(out, "node-a")
			if code != exitOK || changes.Load() != 0 || !namesTarget || json.Valid([]byte(out)) != (format == "json") {
				t.Errorf("%s: exit status %d after %d changes:\n%s%s", command, code, changes.Load(), out, stderr)
			}
		}
	}
	if !bytes.Equal(contexts, must.Get(os.ReadFile(os.Getenv(nodeclient.FileVariable)))) {
		t.Error("a dry run has changed the context file")
	}
}

func TestSetClockNeedsAConfirmation(t *testing.T) {
	_, changes := watchedNode(t)
	for flag, want := range map[string]int32{"--dry-run": 0, "--yes": 1} {
		if code, out, stderr := cli("node", "set-clock", "--all", flag); code != exitOK || changes.Swap(0) != want {
			t.Errorf("%s: exit status %d:\n%s%s", flag, code, out, stderr)
		}
	}
}

func TestOnlyYesOnATerminalChangesANode(t *testing.T) {
	address, changes := watchedNode(t)
	for keys, want := range map[string]int{"yes\n": exitOK, "no\n": exitFailure, "\x04": exitFailure, "\x03": exitInterrupted} {
		code, screen := commandtest.Answer(t, process("node restart --all"), keys)
		changed := changes.Swap(0) > 0
		if code != want || changed != (want == exitOK) || !strings.Contains(screen, "Restart the server of "+address) {
			t.Errorf("%q: exit status %d, changed: %t\n%s", keys, code, changed, screen)
		}
	}
	if code, screen := commandtest.Answer(t, process("node restart --all --yes"), "no\n"); code != exitOK || changes.Load() != 1 {
		t.Errorf("--yes: exit status %d\n%s", code, screen)
	}

	var out bytes.Buffer
	redirected := process("node restart --all --format json")
	redirected.Stdout = &out
	redirected.Stderr = io.Discard
	if _, screen := commandtest.Answer(t, redirected, "yes\n"); !strings.Contains(screen, address) || !json.Valid(out.Bytes()) {
		t.Errorf("redirected: the terminal shows %q, and the result is %q", screen, &out)
	}
}

func TestEveryChangeAsksOnATerminalAndNeedsYesWithoutOne(t *testing.T) {
	address, changes := watchedNode(t)
	for _, line := range []string{
		"node restart --all", "node reboot --all", "node reload --all", "node forget-images --all",
		"node recover generate-root", "snapshot take",
	} {
		script := process(line)
		script.Stdin = strings.NewReader("yes\n")
		out, err := script.CombinedOutput()
		if err == nil || !strings.Contains(string(out), address) || !strings.Contains(string(out), "pass --yes") {
			t.Errorf("%s without a terminal: %v\n%s", line, err, out)
		}
		if _, screen := commandtest.Answer(t, process(line), "no\n"); !strings.Contains(screen, commandtest.Question) {
			t.Errorf("%s does not ask:\n%s", line, screen)
		}
		if changes.Swap(0) > 0 {
			t.Errorf("%s has changed the node", line)
		}
	}
	code, _, stderr := cli("node", "restart", "--all", "--yes")
	if code != exitOK || changes.Load() != 1 || !strings.Contains(stderr, "Restart the server of "+address) {
		t.Errorf("--yes: exit status %d after %d changes\n%s", code, changes.Load(), stderr)
	}
}

func TestRolloutAsksBeforeItRuns(t *testing.T) {
	port := liveNode(t)
	line := fmt.Sprintf("rollout %s --replace-all --api-port %s --agent-port %[2]s -- false", imageOf(t, strings.Repeat("b", 64)), port)
	code, screen := commandtest.Answer(t, process(line), "no\n")
	if code != exitFailure || !regexp.MustCompile(`(?s)n1 .*run: false.*not confirmed`).MatchString(screen) {
		t.Errorf("exit status %d\n%s", code, screen)
	}
}

func TestRolesAreWrittenOnlyWhenConfirmed(t *testing.T) {
	var writes atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			writes.Add(1)
		}
		fmt.Fprint(w, `{"data": {}}`)
	}))
	defer server.Close()
	t.Setenv("VAULT_ADDR", server.URL)
	t.Setenv("VAULT_TOKEN", "token")
	for flags, acts := range map[string]bool{"--dry-run": false, "--yes --dry-run": false, "--yes": true} {
		code, out, stderr := cli(strings.Fields("roles install --format json " + flags)...)
		var result struct{ Applied bool }
		err := json.Unmarshal([]byte(out), &result)
		if wrote := writes.Swap(0) > 0; code != exitOK || err != nil || wrote != acts || result.Applied != acts {
			t.Errorf("%q: exit status %d, wrote: %t\n%s%s", flags, code, wrote, out, stderr)
		}
	}
	if code, _, stderr := cli("roles", "install"); code != exitFailure || writes.Load() > 0 {
		t.Errorf("without a terminal: exit status %d after %d writes\n%s", code, writes.Load(), stderr)
	}
	for keys, acts := range map[string]bool{"yes\n": true, "no\n": false} {
		code, screen := commandtest.Answer(t, process("roles install"), keys)
		if wrote := writes.Swap(0) > 0; wrote != acts || (code == exitOK) != acts {
			t.Errorf("%q: exit status %d, wrote: %t\n%s", keys, code, wrote, screen)
		}
	}
}
