package main

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestFromANewCAToTheStatusOfACluster(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv(nodeclient.FileVariable, "config/contexts.yaml")
	t.Setenv(nodeclient.ContextVariable, "")
	expect := func(command string, code int, want ...string) {
		t.Helper()
		words := strings.Fields(command)
		if words[0] != "certificate" {
			words = append([]string{"node"}, words...)
		}
		got, stdout, stderr := cli(words...)
		for _, w := range want {
			if got != code || !strings.Contains(stdout+stderr, w) || strings.Contains(stdout+stderr, "\x1b") {
				t.Fatalf("%s: want exit status %d and %q, got %d:\n%s%s", command, code, w, got, stdout, stderr)
			}
		}
	}
	expect("status", exitFailure, "there is no context")
	expect("certificate create-operator-ca ca", exitOK, "Created")
	expect("certificate create-operator-ca ca", exitOK, "Kept")
	expect("certificate issue ca --name holder --role root --lifetime 30 -o holder.pem", exitUsage, "not a role", "not a duration")
	expect("certificate issue ca --name holder --role reader --lifetime 9999d -o holder.pem", exitFailure, "outlive the CA")
	expect("certificate issue ca --name holder --role reader -o holder.pem", exitOK, "serial number")
	expect("certificate issue ca --name holder --role admin -o holder.pem", exitFailure, "a renewal does not change")

	site := operatortest.NewSite(t)
	var err error
	if site.Operators, err = pki.Load("ca"); err != nil {
		t.Fatal(err)
	}
	members := &operator.Members{Current: true}
	handlers := worker.Handlers{operator.Status: func(_ context.Context, c *worker.Call) (any, error) {
		return operator.NodeStatus{Node: c.Node, Image: operator.Image{FeatureLevel: feature.Current},
			Time: time.Now(), Members: members, Notices: []string{"a\x1b[2J\nb"},
			Server: operator.ServerStatus{State: operator.ServerSealed, Version: "1\x1b[2J"}}, nil
	}}
	a, b := site.Start("node-a", handlers), site.Start("node-b", handlers)
	members.List = []operator.Member{{NodeID: "node-a", Host: a.Address}, {NodeID: "node-b", Host: b.Address}}
	if err := os.WriteFile("cluster.crt", site.Cluster.PEM, 0o600); err != nil {
		t.Fatal(err)
	}
	const add = "context add prod --cluster-ca cluster.crt --certificate "
	expect(add+"ca/operator-ca.key -n "+a.Address, exitFailure, "has no role")
	expect(add+"holder.pem --embed -n "+a.Address, exitOK, "keys of 2 nodes")
	expect(add+"holder.pem -n "+a.Address, exitFailure, "exists already")
	os.Remove("holder.pem")
	expect("context list", exitOK, "prod", "holder", "reader")
	expect("status", exitOK, "node-a", "node-b", "sealed", `a\x1b[2J\nb`)
	expect("status --node= ", exitUsage, "--node is empty")
	expect("status --context staging", exitFailure, "the contexts are: prod")

	a.Stop()
	b.Endorse(nil, nil)
	expect("status", exitFailure, "1 of 2 nodes failed:\n"+a.Address, "node-b", "recognized by its own key")
	expect("status --format json", exitFailure, `"error": {`, `"node_id": "node-b"`)
	expect("status -n node-b", exitOK, b.Address)
	expect("context remove prod -n node-b", exitOK, "")
	expect("status -n "+b.Address, exitFailure, "cannot verify the node")
	expect("context remove prod", exitOK, "")
	expect("context use prod", exitFailure, "there is no context")
}

func statusOfLevel(level feature.Level) worker.Handler {
	return func(_ context.Context, c *worker.Call) (any, error) {
		return operator.NodeStatus{Node: c.Node, Image: operator.Image{FeatureLevel: level}}, nil
	}
}

func TestNodeThatIsTooOldIsRefusedOnce(t *testing.T) {
	site := operatortest.NewSite(t)
	site.Start("oldest", worker.Handlers{operator.Status: statusOfLevel(feature.Oldest)})
	old := site.Start("too-old", worker.Handlers{operator.Status: statusOfLevel(feature.Oldest - 1)})
	contextFile := site.ContextFile(site.Issue(operator.Admin))
	for _, command := range []string{"status", "reboot --yes --all", "reload --yes --node " + old.Address, "recover --yes --all"} {
		code, stdout, stderr := cli(strings.Fields("node " + command + " --context-file " + contextFile)...)
		if code != exitFailure || strings.Count(stdout+stderr, "upgrade through release 0.6.0") != 1 {
			t.Errorf("%s: exit status %d:\n%s%s", command, code, stdout, stderr)
		}
	}
}
