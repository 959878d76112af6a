package main

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
)

func TestCommandsFollowTheConventions(t *testing.T) {
	// These change no cluster and no machine. They may write files, and start temporary machines.
	commandtest.Conventions(t, newRootCommand(), []string{
		"commands", "init", "login", "status", "audit",
		"adopt", "controls", "diff", "fleet", "inspect", "lock", "metal", "metal check", "netboot", "netboot serve",
		"overlay", "prove", "report", "scan", "verify", "verify-attest", "version",
		"certificate", "certificate create-ca", "certificate create-operator-ca", "certificate issue", "certificate request",
		"cloud", "cloud check", "cloud check aws", "cloud check azure", "cloud check google",
		"lab", "lab env", "lab log", "lab rack", "lab serve", "lab status", "lab up",
		"node", "node check", "node logs", "node probe", "node seed",
		"node firmware", "node status", "node support", "node context", "node context add", "node context list", "node context remove",
		"node context set", "node context trust", "node context use",
		"rack", "rack check", "rack discover", "rack plan", "rack status", "roles", "roles list",
		"snapshot", "snapshot fetch", "snapshot list", "snapshot rehearse", "snapshot verify",
		"shares", "shares list", "shares print", "rekey", "rekey status", "generate-root", "generate-root status",
	})
}

func TestCommandsAndFlagsInHints(t *testing.T) { commandtest.Hints(t, newRootCommand()) }

func TestCompletionOffersContextsNodesAndDrills(t *testing.T) {
	t.Setenv(nodeclient.ContextVariable, "")
	t.Setenv(nodeclient.FileVariable, writeTemporary(t, "contexts.yaml", `current: prod
contexts:
  prod: {nodes: [{address: 127.0.0.1, node_id: one}]}
  test: {nodes: [{address: 127.0.0.2}]}
`))
	broken := writeTemporary(t, "broken.yaml", "contexts: [")
	for line, want := range map[string]string{
		"node status --context ":                            "prod\ntest\n:",
		"node context use t":                                "test\n:",
		"node reboot --node ":                               "127.0.0.1:9811\tone\none\t",
		"node reboot --node a,o":                            "a,one\t",
		"node recover undo --context test --keep ":          "127.0.0.2:9811\n:",
		"node context remove test --node ":                  "127.0.0.2:9811\n:",
		"lab drill lost-q":                                  "lost-quorum\t",
		"node status --context-file " + broken + " --node ": ":",
	} {
		code, out, stderr := cli(strings.Split("__complete "+line, " ")...)
		if code != exitOK || !strings.HasPrefix(out, want) || !strings.HasPrefix(stderr, "Completion ended") {
			t.Errorf("%s<Tab>: exit status %d, %q, %q, want %q", line, code, out, stderr, want)
		}
	}
}
