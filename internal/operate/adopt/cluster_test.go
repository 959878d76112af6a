package adopt

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

// handBuilt takes the address of a member, the ports of the API and of Raft, and the site's directory.
const handBuilt = `
api_addr          = "https://%[1]s:%[2]d"
cluster_addr      = "https://%[1]s:%[3]d"
disable_mlock     = true
default_lease_ttl = "90m"
plugin_directory  = "%[4]s/plugins"
enable_response_header_hostname = true
default_max_request_duration    = "100s"

listener "tcp" {
  address          = "%[1]s:%[2]d"
  cluster_address  = "%[1]s:%[3]d"
  tls_cert_file    = "%[4]s/tls/tls.crt"
  tls_key_file     = "%[4]s/tls/tls.key"
  max_request_size = 1000000
  custom_response_headers {
    "default" = { "X-Team" = ["${ops}", "b"] }
  }
}
storage "raft" {
  path                   = "%[4]s/%[1]s"
  node_id                = "%[1]s"
  performance_multiplier = 2
  retry_join {
    leader_api_addr     = "https://10.1.2.1:%[2]d"
    leader_ca_cert_file = "%[4]s/ca.pem"
  }
}
telemetry { usage_gauge_period = "5m" }
user_lockout "userpass" { lockout_threshold = "10" }
`

func TestRunningClusterIsAdopted(t *testing.T) {
	for _, variable := range serversAtHand() {
		t.Run(variable, func(t *testing.T) {
			t.Parallel()
			servertest.Binary(t, variable)
			if nstest.Inside(t) {
				adoptRunningCluster(t, newSite(t, variable))
			}
		})
	}
}

func adoptRunningCluster(t *testing.T, s *site) {
	const apiPort, clusterPort = 9200, 9300
	addMemberHosts(t)
	s.write("plugins/acme-1", "not run")
	var files, addresses []string
	for _, host := range memberHosts {
		s.write(host+"/.keep", "")
		file := s.write(host+".hcl", fmt.Sprintf(handBuilt, host, apiPort, clusterPort, s.dir))
		// The server gets a /var/log of its own, as an old member on which the audit directory was created.
		ownLogs := nstest.CommandLine(nstest.Mount, "sh", "-c", `mount -t tmpfs tmpfs /var/log && mkdir /var/log/vault && exec "$@"`, "sh")
		s.start(append(ownLogs, servertest.CommandLine(s.program, file)...)...)
		files, addresses = append(files, file), append(addresses, fmt.Sprintf("https://%s:%d", host, apiPort))
		s.unseal(addresses[len(addresses)-1])
	}
	active, standby := addresses[0], addresses[1]
	acme := plugins.Plugin{Type: "secret", Name: "acme", Version: "v1.2.0", Command: "acme-1", SHA256: strings.Repeat("ab", 32)}
	s.post(active, "sys/plugins/catalog/secret/acme", map[string]any{
		"command": acme.Command, "sha256": acme.SHA256, "version": acme.Version, "args": []string{"-password=SECRET"},
	}, nil)
	want := map[string]string{
		"api_port": fmt.Sprint(apiPort), "cluster_port": fmt.Sprint(clusterPort), "default_lease_ttl": "90m", "max_lease_ttl": "768h",
		"lockout_threshold_limit": "10",
	}
	product := "openbao"
	blockers := "roles"
	if !s.isOpenBao { // OpenBao does not enable audit devices through its API
		product = "vault"
		blockers = "audit device it's/ roles"
		want["audit_hmac_accessor"] = "false"
		s.post(active, "sys/audit/it's", map[string]any{"type": "file", "options": map[string]string{
			"file_path": s.dir + "/audit.log", "hmac_accessor": "false",
		}}, nil)
	}
	s.post(active, "sys/auth/sso", map[string]string{"type": "jwt"}, nil)
	s.post(active, "sys/policies/acl/adopt", map[string]string{"policy": readersPolicy(t)}, nil)
	token := func(policy string) string { return s.tokenWith(active, policy) }
	reader := token("adopt")
	eventually.Succeeds(t, "both members are healthy", patience, func() error {
		c, err := ReadCluster(t.Context(), Connection{Address: standby, Token: []byte(reader), Transport: readOnly{s}})
		if err != nil {
			return err
		}
		plan := mustPlan(t, Input{Cluster: c})
		isCompared := len(c.members) == 2 && c.members[1].config != nil // OpenBao's standbys serve reads
		knowsStandby := s.isOpenBao && isCompared || strings.Contains(everything(plan), "standbys at 10.1.2.2")
		if find(plan, Blocker, "autopilot") != nil || !knowsStandby {
			return errors.New(table(plan))
		}
		return nil
	})

	in := Input{Answers: map[string]string{"join.leader.address": "https://10.1.2.1:8200"}}
	open := s.plan(standby, reader, in)
	if subjects(open, Blocker) != blockers || open.Count(Unknown) > 0 || !strings.Contains(table(open), "auth/sso/ (jwt)") {
		t.Fatalf("from the API alone:\n%s", table(open))
	}
	if !maps.Equal(open.Parameters, want) || open.Server != product || open.Version == "" || len(open.Plugins) != 1 || open.Plugins[0] != acme {
		t.Errorf("%s %s, %v, %v", open.Server, open.Version, open.Parameters, open.Plugins)
	}
	if text := everything(open); strings.Contains(text, "SECRET") || strings.Contains(text, reader) || !strings.Contains(text, `name = "vault-cluster-`) {
		t.Error(text)
	}

	// The remedies work, and leave nothing in the way.
	if !s.isOpenBao {
		s.shell(active, strings.Join(find(open, Blocker, "audit device it's/").Commands, "\n"))
	}
	ca, _ := os.ReadFile(filepath.Join(s.dir, "ca.pem"))
	api := roles.Of(s.client(active), []byte(s.token))
	install, err := roles.Install(t.Context(), api, roles.Setup{Mount: "cert", Roles: roles.ForNodes(string(ca), []string{"*.example.net"})})
	if err == nil {
		err = install.Apply(t.Context(), api)
	}
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(in.Answers, examples(open))
	fromAPI := s.plan(active, reader, in)
	in.Files = mustRead(t, files[1])
	fromBoth := s.plan(active, reader, in)
	if _, err := parseNode(t, fromBoth); err != nil || !fromBoth.Ready() || !fromAPI.Ready() {
		t.Errorf("%v\n%s\n%s", err, table(fromBoth), table(fromAPI))
	}
	// The files alone give the same server block as the API, apart from the spelling of durations.
	serverBlock := func(p *Plan) string {
		_, block, _ := strings.Cut(everything(p), " server { ")
		block, _, _ = strings.Cut(block, " firewall {")
		return strings.NewReplacer("100s", "1m40s", "90m", "1h30m").Replace(block)
	}
	profile := map[string]string{"profile": fromAPI.Profile}
	if a, b := serverBlock(mustPlan(t, Input{Files: in.Files, Answers: profile})), serverBlock(fromAPI); a != b || !strings.Contains(a, "X-Team") {
		t.Errorf("files: %s\nAPI:   %s", a, b)
	}

	in.Files = mustRead(t, files[0], s.write("edited.hcl", `max_lease_ttl = "2h"`))
	if plan := s.plan(active, reader, in); find(plan, Blocker, "files") == nil || plan.Parameters["max_lease_ttl"] != "768h" {
		t.Errorf("with an edited file: %v\n%s", plan.Parameters, table(plan))
	}

	// Without the configuration, nothing may be guessed.
	plan := s.plan(active, token("none"), Input{})
	if f := find(plan, Unknown, "token"); f == nil || !strings.Contains(f.Problem, "sys/audit") || plan.NodeHCL != nil || plan.Ready() {
		t.Errorf("with a token that may read nothing:\n%s", table(plan))
	}
	if plan = s.plan(active, token("none"), Input{Files: in.Files}); plan.NodeHCL == nil || find(plan, Unknown, "plugin_directory") == nil {
		t.Errorf("with that token and the files:\n%s", table(plan))
	}

	s.post(active, "sys/seal", nil, nil)
	if _, err := ReadCluster(t.Context(), Connection{Address: active, Transport: s.transport}); err == nil || !strings.Contains(hints.Render(err), "sealed") {
		t.Errorf("a sealed server: %v", err)
	}
}

func TestAuditDevicesThatANodeCannotUseAreBlockers(t *testing.T) {
	for options, want := range map[string]Level{
		"file file_path=/var/log/vault/audit.log":             "",
		"file file_path=discard":                              "",
		"syslog tag=vault-audit":                              "",
		"socket address=10.5.0.1:9090":                        "",
		"syslog":                                              Change,
		"file file_path=stdout":                               Change,
		"file file_path=/var/log/vault_audit.log":             Blocker,
		"file path=/var/log/vault/../x/audit.log":             Blocker,
		"file file_path=/var/log/vault/other.log":             Blocker,
		"file file_path=/var/log/vault/audit.log mode=0644":   Blocker,
		"file file_path=/var/log/vault/audit.log log_raw=1":   Blocker,
		"socket address=/run/audit.sock socket_type=unixgram": Blocker,
		"socket address=localhost:9090":                       Blocker,
	} {
		words := strings.Fields(options)
		device := auditDevice{Type: words[0], Options: map[string]string{}}
		for _, option := range words[1:] {
			name, value, _ := strings.Cut(option, "=")
			device.Options[name] = value
		}
		plan := mustPlan(t, Input{Files: mustRead(t, "testdata/split"), Cluster: &Cluster{audit: map[string]auditDevice{"a/": device}}})
		for _, level := range levels {
			if (find(plan, level, "audit device a/") != nil) != (level == want) {
				t.Errorf("%s: want %q\n%s", options, want, table(plan))
			}
		}
	}
}

func TestClusterInNoStateToMoveHasBlockers(t *testing.T) {
	shown := func(ui bool) *configuration {
		c, err := parseSanitized(fmt.Appendf(nil, `{"storage": {"type": "raft"}, "enable_ui": %t}`, ui))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	for want, c := range map[string]*Cluster{
		"versions 2.0.0 and 2.0.1":           {members: []member{{HANode: vault.HANode{Version: "2.0.1"}}, {HANode: vault.HANode{Version: "2.0.0"}}}},
		"differs from the active node in ui": {members: []member{{config: shown(true)}}},
		"unhealthy: b":                       {autopilot: &autopilotConfiguration{unhealthy: []string{"b"}}},
		"change of the seal is under way":    {status: status{Migration: true}},
		"runs in a container":                {plugins: []registeredPlugin{{Image: "acme"}}},
		"is not a file name":                 {plugins: []registeredPlugin{{Plugin: plugins.Plugin{Command: "sub/acme"}}}},
		"not a KV engine":                    {mounts: map[string]mount{"strongroom/": {Type: "pki"}}},
	} {
		c.config = shown(false)
		plan := mustPlan(t, Input{Cluster: c})
		if blockers, _, _ := strings.Cut(everything(plan), " question "); !strings.Contains(blockers, want) {
			t.Errorf("no blocker says %q:\n%s", want, table(plan))
		}
	}
}

func TestEverySealThatTheAPIHidesBecomesQuestions(t *testing.T) {
	for seal := range sealNeeds {
		c, _ := parseSanitized(fmt.Appendf(nil, `{"storage": {"type": "raft"}, "seals": [{"type": %q, "name": "a", "priority": 1}]}`, seal))
		in := Input{Cluster: &Cluster{config: c, loginMount: "cert", status: status{Version: "2.5.0"}}}
		in.Answers = examples(mustPlan(t, in))
		plan := mustPlan(t, in)
		if c, err := parseNode(t, plan); err != nil || c.Seal.Type != seal || plan.Count(Blocker) > 0 {
			t.Errorf("%s: %v\n%s", seal, err, table(plan))
		}
	}
}
