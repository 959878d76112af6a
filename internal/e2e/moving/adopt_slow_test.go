//go:build slow

package moving

import (
	"bufio"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// work is the operator's directory, which also contains the files of the old servers.
	work           = world.Directory + "/work"
	pluginVariable = "STRONGROOM_EXAMPLE_PLUGIN"
)

const handBuiltConfig = `cluster_name      = "prod"
api_addr          = "https://%[1]s:8200"
cluster_addr      = "https://%[1]s:8201"
disable_mlock     = true
default_lease_ttl = "720h"
max_lease_ttl     = "8760h"
plugin_directory  = "%[2]s/plugins"
storage "raft" {
  path                   = "%[2]s/%[1]s"
  node_id                = "old-%[3]d"
  performance_multiplier = 2
  retry_join {
    leader_api_addr     = "https://10.99.0.11:8200"
    leader_ca_cert_file = "%[2]s/ca.pem"
  }
}
listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "%[2]s/tls.crt"
  tls_key_file  = "%[2]s/tls.key"
}
` + world.SealStanza

// move is a hand-built cluster and its operator.
type move struct {
	*cluster
	programs string
	plugin   []byte
	old, new []string
	servers  map[string]*os.Process
	started  int // nodes
}

// adoptPlan is the output of imagebuild adopt.
type adoptPlan struct {
	Ready      bool
	Parameters map[string]string
	Plugins    []plugins.Plugin
	Findings   []struct {
		Level, Subject, Problem, Remedy string
		Commands                        []string
	}
}

func (m *move) put(name string, content []byte, mode os.FileMode) {
	m.t.Helper()
	must.NoError(m.t, os.WriteFile(work+"/"+name, content, mode))
}

// configure writes the configuration of an old server. Only OpenBao gets the audit block.
func (m *move) configure(i int, audit string) {
	config := fmt.Appendf(nil, handBuiltConfig, m.old[i], work, i+1)
	if declaresAudit() {
		config = append(config, audit...)
	}
	m.put(fmt.Sprintf("old-%d.hcl", i+1), config, 0o600)
}

func (m *move) buildByHand() {
	// /var/log is that of the old servers.
	m.Shell(`mkdir -p $1/plugins $1/bin && ln -s $2 $1/bin/vault && mount -t tmpfs none /var/log`, work, os.Getenv(servertest.Variable()))
	m.put("ca.pem", m.ca.PEM, 0o600)
	m.put("tls.crt", m.certificate, 0o600)
	m.put("tls.key", m.key, 0o600)
	m.put("plugins/example", m.plugin, 0o755)
	for i, host := range m.old {
		name := fmt.Sprint("old-", i+1)
		m.Plug(name, host)
		must.NoError(m.t, os.Mkdir(work+"/"+host, 0o700))
		m.configure(i, firstAuditBlock)
		server := servertest.CommandLine(servertest.Binary(m.t, servertest.Variable()), work+"/"+name+".hcl")
		m.servers[host] = servertest.Launch(m.t, m.Command(name, server...)).Process
	}
	m.initialize()
	if !declaresAudit() {
		m.write("sys/audit/file", object{"type": "file", "options": object{"file_path": work + "/audit.log"}}, nil)
	}
	m.write("sys/plugins/catalog/secret/example", object{"command": "example", "sha256": fmt.Sprintf("%x", sha256.Sum256(m.plugin))}, nil)
	m.write("sys/mounts/example", object{"type": "example"}, nil)
	m.write("example/notes/first", object{"text": "from the old servers"}, nil)
	m.write("sys/mounts/pki", object{"type": "pki"}, nil)
	m.write("pki/root/generate/internal", object{"common_name": "example.net", "ttl": "8760h", "key_type": "ec"}, nil)
	m.write("pki/roles/web", object{"allow_any_name": true, "key_type": "ec"}, nil)
	m.awaitVoters(m.old...)
}

// lifetimes returns, in hours, those of a new token, a renewed token and a new certificate.
func (m *move) lifetimes(token string) [3]int {
	var created, renewed struct {
		Auth struct {
			Seconds int64 `json:"lease_duration"`
		}
	}
	var issued struct{ Data struct{ Expiration int64 } }
	m.write("auth/token/create", object{"policies": []string{"default"}}, &created)
	m.write("auth/token/renew", object{"token": token, "increment": "4000h"}, &renewed)
	m.write("pki/issue/web", object{"common_name": "www.example.net", "ttl": "2160h"}, &issued)
	hours := func(seconds int64) int { return int((seconds + 1800) / 3600) }
	return [3]int{hours(created.Auth.Seconds), hours(renewed.Auth.Seconds), hours(issued.Data.Expiration - time.Now().Unix())}
}

// command prepares a line of the operator's shell.
func (m *move) command(token, line string) *exec.Cmd {
	c := exec.CommandContext(m.t.Context(), "sh", "-c", line)
	c.Dir = work
	c.Env = []string{"PATH=" + m.programs + ":" + work + "/bin:/usr/bin", "HOME=" + work, "VAULT_CACERT=ca.pem", "VAULT_TOKEN=" + token,
		"VAULT_ADDR=https://" + m.awaitActive() + ":8200"}
	return c
}

func (m *move) adopt() (plan adoptPlan) {
	m.t.Helper()
	command := m.command(string(m.root), `imagebuild adopt --cluster old-1.hcl --force --format json \
		--set 'api_addr=https://{{ GetInterfaceIP "eth0" }}:8200' --set 'cluster_addr=https://{{ GetInterfaceIP "eth0" }}:8201' \
		--set firewall.cluster_peers=10.99.0.0/24 --set firewall.api_clients=10.99.0.1 --set firewall.monitoring=10.99.0.1 \
		--set firewall.egress=10.99.0.1 --set seal.token=credential:strongroom.seal.token \
		--set seal.ca=credential:strongroom.seal.ca --set node_names=`+nodeName)
	var mistakes strings.Builder
	command.Stderr = &mistakes
	out, _ := command.Output() // it fails while there are blockers
	if err := json.Unmarshal(out, &plan); err != nil {
		m.t.Fatalf("%v: %s%s", err, out, mistakes.String())
	}
	return plan
}

// remedy runs the commands of the findings about a subject.
func (m *move) remedy(plan adoptPlan, subject string) {
	m.t.Helper()
	ran := 0
	for _, f := range plan.Findings {
		for _, line := range f.Commands {
			if !strings.HasPrefix(f.Subject, subject) {
				continue
			}
			if out, err := m.command(string(m.root), line).CombinedOutput(); err != nil {
				m.t.Fatalf("%s: %v: %s", line, err, out)
			}
			ran++
		}
	}
	if ran == 0 {
		m.t.Fatalf("there is no remedy for %s: %+v", subject, plan.Findings)
	}
}

// bake stands in for Packer: it makes an image and a manifest from the parameters and the plugins of the template.
func (m *move) bake(plan adoptPlan) *world.Image {
	const root = "cafe"
	plan.Parameters[plugins.Parameter] = plugins.Format(plan.Plugins)
	image := m.NewImage(m.programs+"/hostcheck", os.Getenv(servertest.Variable()), plan.Parameters)
	image.SetRootHash(root)
	for _, p := range plan.Plugins {
		image.Add("/usr/libexec/"+servertest.Product().Account+"/"+p.Command, m.plugin, 0o755)
	}
	profile := world.Profile(plan.Parameters)
	manifest, err := json.Marshal(object{"schema": "strongroom.image/v1", "version": "1.0.0", "root_hash": root, "profile": profile.Server + "/vm",
		"feature_level": feature.Current, "parameters": checktest.Compile(m.t, profile).Profile.Parameters})
	must.NoError(m.t, err)
	m.put("manifest.json", manifest, 0o600)
	return image
}

func (m *move) startNode(name, host string, image *world.Image, config string) *world.Node {
	n := m.NewNode(name, host, image, 256)
	n.Provide(m.credentials(config))
	n.Start()
	return n
}

// rollOut runs imagebuild rollout, and interrupts it at a line that contains a text.
func (m *move) rollOut(token string, image *world.Image, flags, interruptAt string) (output string, err error) {
	m.t.Helper()
	return m.playPlatform(image, interruptAt, m.command(token, `exec imagebuild rollout . --adopt --yes --timeout 3m `+flags+
		` --add 'echo platform start' -- sh -c 'echo platform stop $STRONGROOM_NODE_HOST'`))
}

// rollOutAsThePageSays writes the scripts of the manual's command, and runs it.
func (m *move) rollOutAsThePageSays(token string, image *world.Image) {
	m.t.Helper()
	m.put("start-node.sh", []byte("#!/bin/sh\necho platform start"), 0o700)
	m.put("smoke-test.sh", []byte("#!/bin/sh\nVAULT_ADDR=https://$STRONGROOM_NODE_HOST:8200 vault status"), 0o700)
	m.put("stop-server.sh", []byte("#!/bin/sh\necho platform stop $STRONGROOM_NODE_HOST"), 0o700)
	m.Shell("mkdir -p $1/move/out/image && cp $1/manifest.json $1/move/out/image", work)
	docstest.Follow(m.t, "docs/existing/move.md").Step("--smoke-test").RunWith(func(line string) {
		command := m.command(token, line)
		command.Stdin = commandtest.Agreeing(m.t)
		_, err := m.playPlatform(image, "", command)
		must.NoError(m.t, err)
	})
}

// playPlatform runs a rollout, and starts and stops the machines that its scripts ask for.
func (m *move) playPlatform(image *world.Image, interruptAt string, command *exec.Cmd) (output string, err error) {
	m.t.Helper()
	config, err := os.ReadFile(work + "/node.hcl")
	must.NoError(m.t, err)
	pipe, err := command.StdoutPipe()
	must.NoError(m.t, err)
	command.Stderr = command.Stdout
	must.NoError(m.t, command.Start())
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		line := lines.Text()
		m.t.Log(line)
		output += line + "\n"
		switch host, stops := strings.CutPrefix(line, "platform stop "); {
		case stops:
			must.NoError(m.t, m.servers[host].Kill())
		case line == "platform start":
			m.startNode(fmt.Sprint("node-", m.started+1), m.new[m.started], image, string(config))
			m.started++
		case interruptAt != "" && strings.Contains(line, interruptAt):
			must.NoError(m.t, command.Process.Signal(os.Interrupt))
		}
	}
	return output, command.Wait()
}

// unfitNodeStaysOut starts a node of the default image, which lacks the plugin and has short lease times.
func (m *move) unfitNodeStaysOut(host string) {
	m.t.Helper()
	config := fmt.Sprintf(sealedConfig, host) + world.SealBlock + "auth \"cert\" {}\n"
	n := m.startNode("unfit", host, m.NewImage(m.programs+"/hostcheck", os.Getenv(servertest.Variable())), config)
	defer n.Kill()
	audit, says := 1, []string{"unfit", "the audit device file/ writes to", "vault audit disable file/"}
	if declaresAudit() {
		audit, says = 2, []string{"unfit", "file/ differs from the stored one in file_path", "name = "}
	}
	m.awaitPage(host, "/healthz", http.StatusNotImplemented, says...)
	m.awaitPage(host, "/metrics", http.StatusOK, fmt.Sprintf(`hostcheck_takeover_obstacles{kind="audit"} %d`, audit),
		`hostcheck_takeover_obstacles{kind="plugins"} 1`, `hostcheck_takeover_obstacles{kind="leases"} 2`)
	if join := m.join(host); join.State != "unfit" || len(join.Obstacles) != 3+audit || len(join.Unchecked) > 0 {
		m.t.Errorf("the report says %+v", join)
	}
}

func TestHandBuiltClusterMovesOntoNodes(t *testing.T) {
	programs := world.Build(t, "hostcheck", "imagebuild")
	example := os.Getenv(pluginVariable)
	if example == "" {
		example = tooltest.Build(t, "vault-plugin-example")
	}
	if !world.Enter(t, pluginVariable+"="+example) {
		return
	}
	m := &move{cluster: newCluster(t, 11, 12, 13, 21, 22, 23, 31), programs: programs, servers: map[string]*os.Process{}}
	m.old, m.new = m.hosts[:3], m.hosts[3:6]
	var err error
	m.plugin, err = os.ReadFile(example)
	must.NoError(m.t, err)
	m.buildByHand()
	const longLived = "an-application"
	m.write("auth/token/create", object{"id": longLived, "policies": []string{"default"}, "ttl": "4000h"}, nil)
	before := m.lifetimes(longLived)
	if before != [3]int{720, 4000, 2160} {
		t.Fatalf("the old servers give the lifetimes %v", before)
	}
	writer := m.startWriter()

	plan := m.adopt()
	m.remedy(plan, "roles")
	const token = "the-rollout"
	m.write("auth/token/create", object{"id": token, "policies": []string{"strongroom-rollout"}, "no_default_policy": true}, nil)
	image := m.bake(plan)

	// Before the remedy for the audit device, neither a rollout nor a node changes anything.
	out, err := m.rollOut(token, image, "", "")
	if err == nil || !strings.Contains(out, "nothing was changed") || !strings.Contains(out, "the audit device file/ writes to") {
		t.Fatalf("the rollout ends with %v", err)
	}
	m.unfitNodeStaysOut(m.hosts[6])
	m.awaitVoters(m.old...)

	must.NoError(m.t, os.Mkdir(servertest.Product().Audit, 0o700))
	if declaresAudit() {
		m.declareAudit(plan)
	} else {
		m.remedy(plan, "audit device")
	}
	if plan = m.adopt(); !plan.Ready {
		t.Fatalf("the cluster is not ready: %+v", plan.Findings)
	}
	if declaresAudit() {
		m.refusesChangedAudit(token, image)
	}
	preview, err := m.command(token, "imagebuild rollout . --adopt").CombinedOutput()
	if t.Logf("%s", preview); err != nil || !strings.Contains(string(preview), "6. Make a new node active") || strings.Contains(string(preview), "refused") {
		t.Fatalf("the plan ends with %v", err)
	}

	began := time.Now()
	if _, err := m.rollOut(token, image, "", "removing old-"); err == nil {
		t.Fatal("the rollout was not interrupted")
	}
	out, err = m.rollOut(token, image, "--smoke-test false", "")
	last := m.awaitActive()
	if err == nil || !strings.Contains(out, "is active again and was not removed") || !slices.Contains(m.old, last) {
		t.Fatalf("after a failed check the rollout ends with %v, and %s is active", err, last)
	}
	m.awaitVoters(append([]string{last}, m.new...)...)
	m.rollOutAsThePageSays(token, image)
	if _, err := m.rollOut(token, image, "--smoke-test true", ""); err != nil {
		t.Fatal(err)
	}
	m.Summary(fmt.Sprintf("the rollout took %.0f s, with one interruption and one failed check", time.Since(began).Seconds()))

	m.awaitVoters(m.new...)
	writer.Finish(t)
	if after := m.lifetimes(longLived); after != before {
		t.Errorf("the lifetimes have changed from %v to %v hours", before, after)
	}
	var note struct{ Data struct{ Text string } }
	if m.read("example/notes/first", &note); note.Data.Text != "from the old servers" {
		t.Errorf("the plugin returns %+v", note)
	}
	for i, host := range m.new {
		m.awaitPage(host, "/healthz", http.StatusOK)
		if _, err := m.clients[m.old[i]].Health(t.Context()); err == nil || errors.As(err, new(*vault.ResponseError)) {
			t.Errorf("%s still responds", m.old[i])
		}
	}
}
