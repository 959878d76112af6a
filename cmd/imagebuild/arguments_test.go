package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

func TestTypingMistakesGetASuggestion(t *testing.T) {
	for args, want := range map[string]string{
		"inspcet out/image":      `did you mean "imagebuild inspect"?`,
		"inspcet --format json":  `did you mean "imagebuild inspect"?`,
		"inspcet --help":         `did you mean "imagebuild inspect"?`,
		"restore":                `did you mean "imagebuild snapshot restore"?`,
		"backup":                 `did you mean "imagebuild snapshot"?`,
		"lab staus":              `did you mean "imagebuild lab status"?`,
		"node report prod":       `did you mean "imagebuild fleet"?`,
		"node restrat prod":      `did you mean "imagebuild node restart"?`,
		"node stauts prod":       `did you mean "imagebuild node status"?`,
		"node verify":            `did you mean "imagebuild verify" or "imagebuild snapshot verify"?`,
		"lab upp --nodes 3":      `did you mean "imagebuild lab up"?`,
		"metal chek ks.cfg":      `did you mean "imagebuild metal check"?`,
		"controls --fromat json": "did you mean --format?",
		"zzzzzz":                 "unknown command \"zzzzzz\" for \"imagebuild\"\n  hint: imagebuild --help\n",
	} {
		if code, out, stderr := cli(strings.Fields(args)...); code != exitUsage || out != "" || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit status %d, %q, want %s", args, code, stderr, want)
		}
	}
}

func TestMistypedReadingCommandLeadsToNoChange(t *testing.T) {
	docstest.SuggestsNoChange(t, newRootCommand())
}

func TestEveryCommandIsInAGroup(t *testing.T) { docstest.Grouped(t, newRootCommand()) }

func TestHelpShowsTheDefaultLayoutAndTheDirectory(t *testing.T) {
	for command, want := range map[string]string{"controls": `(default "immutable")`, "rollout": "imagebuild rollout [DIR] IMAGE"} {
		if _, out, _ := cli(command, "--help"); !strings.Contains(out, want) {
			t.Errorf("%s --help lacks %s:\n%s", command, want, out)
		}
	}
}

func TestEveryCommandWithAResultTakesFormat(t *testing.T) {
	for _, args := range []string{
		"controls", "diff a b", "fleet a", "inspect a", "lab status", "lab up", "lock", "prove", "report a", "rollout a",
		"snapshot rehearse a --server b", "snapshot restore a", "snapshot verify a", "verify a", "verify-attest a",
	} {
		code, _, stderr := cli(strings.Fields(args + " --format yaml")...)
		if code != exitUsage || !strings.Contains(stderr, `"yaml"`) || !strings.Contains(stderr, "json") {
			t.Errorf("%s: exit status %d, %q, want the known formats", args, code, stderr)
		}
	}
}

func TestTheImageMayBeAnArgument(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "image")
	for _, command := range []string{"prove", "rollout"} {
		_, _, want := cli(command, "--image", missing)
		if code, _, stderr := cli(command, missing); code != exitFailure || stderr != want || !strings.Contains(want, missing) {
			t.Errorf("%s: exit status %d, %q, want %q", command, code, stderr, want)
		}
	}
	for _, args := range []string{
		"prove a --image b", "prove a b", "lab up a --image b", "rollout a --image b", "rollout a b",
		"rollout a --format json -- true",
	} {
		if code, _, stderr := cli(strings.Fields(args)...); code != exitUsage {
			t.Errorf("%s: exit status %d, %s", args, code, stderr)
		}
	}
}

// The report of the booted node is preferred, because it covers more than the report of the bake.
func TestReportOfAnImage(t *testing.T) {
	dir := imageOf(t, strings.Repeat("b", 64))
	for _, name := range []string{"image-report.json", "report.json"} {
		content, err := os.ReadFile("../../internal/catalogue/report/testdata/fail.json")
		if err != nil {
			t.Fatal(err)
		}
		content = []byte(strings.Replace(string(content), `"kernel": "`, `"kernel": "from-`+name, 1))
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
		if code, out, stderr := cli("report", dir, "--format", "json"); code != exitOK || !strings.Contains(out, "from-"+name) {
			t.Errorf("want %s: exit status %d, %s", name, code, stderr)
		}
	}
}

func TestRolloutPlanAsJSON(t *testing.T) {
	port := liveNode(t)
	code, out, stderr := cli("rollout", imageOf(t, strings.Repeat("b", 64)), "--api-port", port, "--agent-port", port,
		"--replace-all", "--format", "json")
	var plan rollout.Plan
	if err := json.Unmarshal([]byte(out), &plan); err != nil || code != exitOK || len(plan.Nodes) != 1 {
		t.Fatalf("exit status %d, %v: %s%s", code, err, out, stderr)
	}
	if n := plan.Nodes[0]; n.ID != "n1" || n.Role != "active" || n.Order != 1 || !strings.Contains(n.AgentError, "401") {
		t.Errorf("%+v", n)
	}
}

func TestSnapshotVerifyAsJSON(t *testing.T) {
	const stored = "../../internal/conventions/surface/testdata/data/node/"
	archive := stored + "snapshots/test.20261220T124831Z.50456e54.snap.age"
	for identity, decrypted := range map[string]bool{"": false, stored + "age-identity.txt": true} {
		code, out, stderr := cli("snapshot", "verify", archive, "--identity", identity, "--format", "json")
		var result struct {
			ContentVerified bool `json:"content_verified"`
			Content         struct{ Seal string }
		}
		if err := json.Unmarshal([]byte(out), &result); err != nil || code != exitOK {
			t.Fatalf("exit status %d, %v: %s", code, err, stderr)
		}
		if result.ContentVerified != decrypted || result.Content.Seal != "shamir" {
			t.Errorf("identity %q: %s", identity, out)
		}
	}
}
