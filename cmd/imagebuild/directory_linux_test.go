package main

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// adoptIntoDirectory runs adopt and init --from, and follows the advice about roles. alice is the admin, and dave a reader.
func (s *holderSite) adoptIntoDirectory() string {
	t := s.t
	dir := clusterdir.Directory(filepath.Join(t.TempDir(), "prod"))
	ca := writeTemporary(t, "ca.pem", string(s.config.CA))
	move := t.TempDir()
	config := string(must.Get(os.ReadFile("../../internal/operate/adopt/testdata/behind-proxies.hcl")))
	admitsAdmins := writeTemporary(t, "vault.hcl", strings.Replace(config, "reject_not_present = true", "reject_not_present = false", 1))
	cli(strings.Fields("adopt " + admitsAdmins + " --set server_version=1.21.1 --set firewall.egress= " +
		"--set firewall.cluster_peers=192.0.2.0/24 --set firewall.api_clients=192.0.2.5 --set firewall.monitoring=192.0.2.5 --output " + move)...)
	code, stdout, stderr := cli("init", string(dir), "--platform=vm", "--hypervisor=libvirt", "--name=vault.example.net",
		"--node-address=192.0.2.11/24", "--operators=192.0.2.5", "--from", move, "--ca", ca, "--identity", s.alice.keyFile,
		"--holder", s.alice.named(), "--holder", s.bob.named(), "--holder", s.carol.named(), "--admin=alice", "--reader", s.dave.named())
	if code != exitOK {
		t.Fatal(stderr)
	}
	t.Log(stdout)
	must.Get(dir.Open(platforms()))
	s.server.Call(t, http.MethodDelete, "sys/auth/cert", nil, nil)
	install := process(strings.ReplaceAll(regexp.MustCompile("roles install .*").FindString(stdout), "'", "") + " --yes")
	install.Env = []string{"VAULT_ADDR=" + s.config.URL(), "VAULT_CACERT=" + ca, "VAULT_TOKEN=" + s.rootToken}
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	s.api.Settings.CA = string(must.Get(os.ReadFile(dir.Path(clusterdir.OperatorCA))))
	s.api.Configure()
	s.api.Restart()
	// With a broken inventory, the commands use the recorded addresses. The second machine has not been started.
	must.NoError(t, os.WriteFile(dir.Path("libvirt.hcl"), []byte("<<<<<<<"), 0o644))
	must.NoError(t, dir.UpdateRecord(func(r *clusterdir.Record) {
		r.Location.Nodes = []string{s.api.Address, porttest.Address(t, "127.0.0.2")}
	}))
	return string(dir)
}

func TestDirectoryIsAllThatPeopleNeed(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	dir := s.adoptIntoDirectory()
	shell := exec.Command("sh", "-c", s.alice.does("login "+dir, "as the admin alice")+`"$0" token renew`, s.binary)
	shell.Env = []string{"HOME=" + t.TempDir()}
	if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), policies.Admin) {
		t.Errorf("%v\n%s", err, out)
	}
	if script := s.bob.does("login "+dir, "VAULT_ADDR=", "STRONGROOM_CONTEXT="); strings.Contains(script, "TOKEN=") {
		t.Error("a holder gets a token")
	}
	s.dave.cannot("unseal "+dir, "is a reader")
	s.admin.cannot("unseal "+dir, "none of the people")
	s.carol.does("unseal "+dir, "Saved the share of carol", "unsealed")

	s.cutPower()
	s.alice.does("login "+dir, "no node serves", "VAULT_ADDR=", "STRONGROOM_BREAK_GLASS=")
	s.bob.does("unseal --dry-run "+dir, "Save the share of bob", "Give the share of bob")
	s.requireKept(2)
	if result := s.bob.does("unseal --format json "+dir, "Saved the share of bob", "does not answer, and is not known as a member"); !json.Valid([]byte(result)) {
		t.Error("the output is not JSON")
	}
	s.requireKept(1)
	elsewhere := t.TempDir()
	must.NoError(t, os.CopyFS(elsewhere, os.DirFS(dir)))
	s.carol.does("unseal "+elsewhere, "unsealed")
	s.server.AwaitHealth(t, http.StatusOK)

	s.joinAsNewNode()
	for i, want := range []string{"1 of 2", "unsealed"} {
		s.bob.does("unseal "+dir+" --share "+writeTemporary(t, "share", s.first[i]), want)
	}
}

func TestDirectorySuppliesNamesAndLoginsAndRevokesItsTokens(t *testing.T) {
	t.Parallel()
	s := newHolderSite(t, servertest.Variable(), "")
	dir := s.adoptIntoDirectory()
	must.NoError(t, clusterdir.Directory(dir).UpdateRecord(func(r *clusterdir.Record) {
		r.Location = clusterdir.Location{Nodes: []string{s.api.Address}, Names: map[string]string{s.api.Address: "prod-1"}}
	}))
	tokens := func() int {
		var list struct{ Data struct{ Keys []string } }
		s.server.Call(t, http.MethodGet, "auth/token/accessors?list=true", nil, &list)
		return len(list.Data.Keys)
	}
	s.dave.does("node status "+dir+" --node prod-1", "prod-1  first")
	s.alice.does("shares fetch "+dir, "Saved the share of alice")
	s.alice.does("rekey status " + dir)
	before := tokens()
	s.bob.cannot("roles list "+dir, "only an admin")
	s.alice.does("roles list "+dir, "break-glass")
	s.alice.cannot("roles install "+dir+" --admins other.example.net", "--with-token")
	s.alice.does("rekey start "+dir, "imagebuild rekey approve "+dir)
	s.alice.does("rekey cancel " + dir)
	if after := tokens(); after != before || before == 0 {
		t.Errorf("the server had %d tokens, and now has %d", before, after)
	}
}

// joinAsNewNode puts an empty server behind the operator's API. The present one stays, as an old server without an agent.
func (s *holderSite) joinAsNewNode() {
	old := s.config
	s.config = servertest.Config{NodeID: "second", CA: old.CA, Cert: old.Cert, Key: old.Key, Storage: old.Storage}
	s.start()
	s.change(func() {
		s.custody.Data = func(_ context.Context, q raftdata.Request) (raftdata.State, error) {
			return raftdata.Directory{Path: s.config.Data, Now: time.Now}.Do(q)
		}
	})
	s.server.Write(s.t, "sys/storage/raft/join", map[string]string{"leader_api_addr": old.URL(), "leader_ca_cert": string(old.CA)}, nil)
}

func TestInitEndsWithTheTerminalsInput(t *testing.T) {
	master, slave := commandtest.Terminal(t)
	dir := filepath.Join(t.TempDir(), "prod")
	command := process("init " + dir)
	command.Stdin = slave
	must.Get(master.WriteString("rack\n\x04"))
	out, err := command.CombinedOutput()
	if _, absent := os.Stat(dir); err == nil || absent == nil || !strings.Contains(string(out), "--name got no answer") {
		t.Errorf("%v\n%s", err, out)
	}
}
