package adopt

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/config"
)

func mustRead(t testing.TB, paths ...string) *Files {
	t.Helper()
	files, err := ReadFiles(paths...)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func mustPlan(t testing.TB, in Input) *Plan {
	t.Helper()
	plan, err := New(in)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func table(p *Plan) string {
	var out strings.Builder
	p.WriteTable(&out)
	return out.String()
}

func find(p *Plan, level Level, subject string) *Finding {
	if i := slices.IndexFunc(p.Findings, func(f Finding) bool { return f.Level == level && f.Subject == subject }); i >= 0 {
		return &p.Findings[i]
	}
	return nil
}

func subjects(p *Plan, level Level) string {
	var all []string
	for _, f := range p.Findings {
		if f.Level == level {
			all = append(all, f.Subject)
		}
	}
	return strings.Join(distinct(all), " ")
}

// examples answers each question with the example in its remedy.
func examples(p *Plan) map[string]string {
	answers := map[string]string{}
	for _, f := range p.Findings {
		if _, example, ok := strings.Cut(f.Remedy, f.Subject+"="); ok && f.Level == Question {
			example, _, _ = strings.Cut(example, ", or")
			answers[f.Subject] = strings.TrimRight(example, "'.")
		}
	}
	return answers
}

// parseNode reads a plan's node.hcl as a node of its template's image does.
func parseNode(t testing.TB, p *Plan) (*node.Config, error) {
	t.Helper()
	parameters, err := parametersOf(p.Profile, p.Parameters)
	if err != nil {
		t.Fatal(err)
	}
	return node.Parse(NodeFile, p.NodeHCL, node.ImageOf(p.Server, parameters))
}

// outboundRules returns what a node allows, after the checks of `imagebuild node check`.
func outboundRules(t *testing.T, p *Plan) (rules []string) {
	t.Helper()
	image := validate.Image{Server: must.Get(server.Find(p.Server)), Parameters: must.Get(parametersOf(p.Profile, p.Parameters))}
	result := must.Get(validate.Check(NodeFile, p.NodeHCL, image))
	if !result.Valid {
		t.Fatalf("%v\n%s", result.Mistakes, p.NodeHCL)
	}
	for _, rule := range result.Config.EgressRules("") {
		rules = append(rules, rule.String())
	}
	return distinct(rules)
}

// everything is the output of a plan, with single spaces.
func everything(p *Plan) string {
	encoded, _ := json.Marshal(p)
	return strings.Join(strings.Fields(string(p.NodeHCL)+string(p.Template)+table(p)+string(encoded)), " ")
}

// configurations are the files in testdata, whose secrets begin with SECRET.
var configurations = map[string]struct {
	blockers string
	asks     string   // besides the firewall and the version
	contains []string // in the output, once the questions are answered
	lacks    []string // in node.hcl
	allows   string   // an outbound rule of the node
}{
	"aws-enterprise.hcl": {asks: "cluster.name license.key tls.ca tls.cert tls.key", contains: []string{
		`api_addr = "https://{{ GetPrivateIP }}:8200"`, `tag_value=secrets addr_type=private_v4" server_name = "vault.example.net"`,
		`endpoint = "https://vpce-1.kms`, `profile = "vault/cloud"`, `ui = true`, `tls_disable_client_certs = true`,
		`default_lease_ttl = "768h" max_lease_ttl = "768h" }`, `performance_multiplier = "5"`, "unknown plugin_directory",
	}, lacks: []string{"10.20.1.14", "eu-west-1a", "i-0aa", "memory_lock"}},
	"azure-enterprise.hcl": {asks: "api_addr cluster.name cluster_addr license.key seal.tenant_id tls.ca tls.cert tls.key", contains: []string{
		`| attr \"address\" }}:8201"`, `vm_scale_set=vault"`, `autopilot_redundancy_zone = ""`,
		`disable_performance_standby = true`,
	}},
	"google-bucket.hcl": {blockers: "storage.gcs telemetry.statsd_address", asks: "api_addr cluster.name tls.ca tls.cert tls.key",
		contains: []string{`log_level = "warn"`, `crypto_key = "unseal"`, "The listener at 127.0.0.1:8200", "The listener at 10.128.0.9:8200"}},
	"consul-storage.hcl": {blockers: "storage.consul", asks: "cluster.name", contains: []string{
		`api_port = "443"`, `address = "https://10.0.4.11:443"`, "also registers the server",
	}},
	"consul-registration.json": {asks: "api_addr server.service_registration.address server.service_registration.token",
		contains: []string{
			`max_lease_ttl = "87600h"`, `default_lease_ttl = "720h"`, `address = "0.0.0.0:8300" `, `redact_version = true`,
			`service_tags = "a,b"`, `performance_multiplier = "2"`, `max_entry_size = "2097152"`, `["env:prod", "team:ops"]`,
			`disable_hostname = false`, "a certificate of its own",
		}, allows: "10.4.9.9/32:8125"},
	"behind-proxies.hcl": {contains: []string{
		`proxy_protocol_authorized_addrs = "192.168.1.10,192.168.1.11"`, `x_forwarded_for_reject_not_present = true`,
		`request_size_limit = "536870912"`, `http_read_timeout = "45s"`, `X-Retry = ["0"]`, `"https://192.168.7.23:8200"`,
		`"192.168.2.0/24"]`, `"192.168.7.22", "192.168.7.23"]`,
	}},
	"client-certificates.hcl": {asks: "api_addr cluster.name server.listener.tls_client_ca_file", contains: []string{
		`memory_lock = "on"`, `log_format = "json"`, `tls_require_and_verify_client_cert = true`, `tls_max_version = "tls12"`,
		`lockout_threshold_limit = "25"`, `lockout_time_minimum = "5m"`, "change log_file", "change pid_file",
	}},
	"transit.hcl": {blockers: "seal.transit.tls_skip_verify", asks: "seal.ca seal.token", contains: []string{
		`api_port = "9200" cluster_port = "9201"`, `default_lease_ttl = "12h" max_lease_ttl = "12h"`,
		`server_name = "unseal.example.net"`, `namespace = "ops/"`,
	}, allows: "10.3.0.9/32:8200"},
	"development.hcl": {asks: "api_addr cluster.name join.leader.address", contains: []string{"The listener at /run/vault.sock"},
		blockers: "api_addr listener.tcp.telemetry.unauthenticated_metrics_access listener.tcp.tls_disable log_level raw_storage_endpoint storage.file"},
	"kubernetes.hcl": {blockers: "api_port service_registration.kubernetes", asks: "api_addr cluster.name join.auto_join tls.ca tls.cert tls.key"},
	"changing-seal.hcl": {blockers: "seal", asks: "cluster.name seal.access_key seal.secret_key",
		contains: []string{`kms_key_id = "alias/new"`}, lacks: []string{"alias/old"}},
	"other-seal.hcl": {blockers: "seal.alicloudkms", asks: "cluster.name", contains: []string{"seal = " + fillIn}},
	"typing-mistakes.hcl": {asks: "cluster.name", contains: []string{"ui = true", "did you mean log_level?", "ignores storage.raft.node_id"},
		blockers: "auto_auth listener.tcp.tls_min_version log_levl telemetry.circonus_api_token"},
	"openbao.hcl": {blockers: "audit device to-disk/", asks: "seal.current_key", contains: []string{
		`product = "openbao"`, `disable_standby_reads = false`, `audit "file" { hmac_accessor = false }`, `audit_hmac_accessor = "false"`,
	}},
	"hsm.hcl": {asks: "cluster.name license.key seal.pin", contains: []string{
		`pkcs11_library = "/usr/lib/hsm/libcryptoki.so"`, `slot = "0"`, `hmac_key_label = "vault-hmac"`,
	}},
	"split": {asks: "cluster.name", contains: []string{`max_lease_ttl = "2160h"`, `log_level = "warn"`, "both set log_level"}},
}

func TestConfigurationsKeepTheirBehaviour(t *testing.T) {
	for name, want := range configurations {
		t.Run(name, func(t *testing.T) {
			in := Input{Files: mustRead(t, filepath.Join("testdata", name))}
			open := mustPlan(t, in)
			if _, err := parseNode(t, open); err == nil {
				t.Error("a node accepts the file although questions are open")
			}
			asked := slices.DeleteFunc(strings.Fields(subjects(open, Question)), func(s string) bool {
				return strings.HasPrefix(s, "firewall.") || s == "server_version"
			})
			if got := strings.Join(asked, " "); got != want.asks {
				t.Errorf("questions: %s\nwant:      %s", got, want.asks)
			}
			in.Answers = examples(open)
			plan := mustPlan(t, in)
			if got := subjects(plan, Blocker); got != want.blockers || subjects(open, Blocker) != got || plan.Count(Question) > 0 {
				t.Errorf("blockers: %s\nwant:     %s", got, want.blockers)
			}
			if _, err := parseNode(t, plan); (err != nil) != strings.Contains(string(plan.NodeHCL), fillIn) {
				t.Errorf("a node says: %v", err)
			}
			if want.allows != "" && !slices.Contains(outboundRules(t, plan), want.allows) {
				t.Errorf("a node does not allow %s", want.allows)
			}
			if strings.Contains(everything(open), unexplained) {
				t.Error("a value lacks its row or its explanation in meanings")
			}
			for _, text := range want.contains {
				if !strings.Contains(everything(plan), text) {
					t.Errorf("the output lacks %s", text)
				}
			}
			for _, text := range want.lacks {
				if strings.Contains(string(plan.NodeHCL), text) {
					t.Errorf("node.hcl contains %s", text)
				}
			}
			if strings.Contains(everything(open)+everything(plan), "SECRET") {
				t.Error("the output contains a secret")
			}
			if t.Failed() {
				t.Logf("%s\n%s", plan.NodeHCL, table(plan))
			}
		})
	}
}

const smallest = "api_addr = \"https://10.0.0.8:8200\"\nstorage \"raft\" { path = \"/data\" }\n"

func planOf(t testing.TB, text string, answers map[string]string) (*Plan, error) {
	return New(Input{Files: mustRead(t, writeFile(t, t.TempDir(), "vault.hcl", text)), Answers: answers})
}

// answered returns the plan for a configuration with all questions answered, and what a node makes of it.
func answered(t *testing.T, path string) (*Plan, *node.Config) {
	in := Input{Files: mustRead(t, path)}
	in.Answers = examples(mustPlan(t, in))
	plan := mustPlan(t, in)
	c, err := parseNode(t, plan)
	if err != nil {
		t.Fatalf("%v\n%s", err, plan.NodeHCL)
	}
	return plan, c
}

func TestTextStaysText(t *testing.T) {
	if _, c := answered(t, "testdata/transit.hcl"); c.Seal.Options["key_name"] != `un"seal-${env}` {
		t.Errorf("key_name is %s", c.Seal.Options["key_name"])
	}
	_, c := answered(t, "testdata/behind-proxies.hcl")
	got := c.Server.Top().Block(settings.Listener).Block(settings.Headers).Block(settings.Headers + ".default").Get("X-Note")
	if want := []string{"costs ${price} or %{more}", `a "quoted" \ word`}; got == nil || !slices.Equal(got.Texts, want) {
		t.Errorf("X-Note is %v", got)
	}
}

// A new row with a default in the table of settings would otherwise change adopted clusters without a word.
func TestEveryDefaultOfANodeIsKeptOrReported(t *testing.T) {
	for _, server := range []string{"vault", "openbao"} {
		plan, err := planOf(t, smallest+"telemetry {}", map[string]string{"profile": server + "/vm"})
		if err != nil {
			t.Fatal(err)
		}
		defaults, _ := parametersOf(plan.Profile, nil)
		for _, row := range settings.Table() {
			path := strings.Split(row.Name, ".")
			key := path[len(path)-1]
			own := settings.Image{Server: server, Parameters: defaults}.Default(row)
			usual := serverDefaults[strings.TrimPrefix(path[0]+"."+key, key+".")]
			if own == "" || row.Only != "" && row.Only != server || config.Same(own, usual) {
				continue
			}
			if !strings.Contains(string(plan.NodeHCL), key) && find(plan, Change, row.Name) == nil {
				t.Errorf("%s: a node has %s = %s, and the plan does not mention it", server, row.Name, own)
			}
		}
	}
}

func TestNoSettingIsDroppedSilently(t *testing.T) {
	// These are what a node has of its own, as the manual says.
	own := "path node_id address cluster_address tls_cert_file tls_key_file plugin_file_* enable_multiseal disable_mlock " +
		"license_entitlement deny_slash_in_templated_paths seal retry_join storage.* audit cluster_name"
	for _, row := range settings.Table() {
		path := strings.Split(row.Name, ".")
		key := path[len(path)-1]
		if row.Only == "openbao" || slices.Contains(strings.Fields(own), key) || strings.HasSuffix(row.Name, ".*") || len(path) > 1 && path[0] == "listener" && key == "unix" {
			continue
		}
		key = strings.TrimSuffix(key, "*")
		if key == "disable_unauthed_" {
			continue // OpenBao's, which has a finding in any case
		}
		text := strings.ReplaceAll(key+` = "7"`, "*", "")
		for i := len(path) - 2; i >= 0; i-- {
			text = strings.ReplaceAll(path[i], "*", "ldap") + " { " + text + " }"
		}
		if path[0] != "storage" {
			text += "\n" + `storage "raft" { path = "/data" }`
		}
		if key == "filter_default" {
			text = strings.Replace(text, `"7"`, "false", 1)
		}
		plan, err := planOf(t, text, nil)
		if err != nil {
			t.Errorf("%s: %v", row.Name, err)
		} else if !strings.Contains(everything(plan), strings.TrimSuffix(key, "_path")) {
			t.Errorf("%s is not in the output", row.Name)
		}
	}
}

func TestCopiesFromWindowsGiveTheSameFiles(t *testing.T) {
	original, err := os.ReadFile("testdata/behind-proxies.hcl")
	if err != nil {
		t.Fatal(err)
	}
	want, _ := planOf(t, string(original), nil)
	text := "\ufeff" + strings.ReplaceAll(string(original), "\n", "\r\n")
	var wide []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for _, saved := range []string{text, string(wide)} {
		if got, err := planOf(t, saved, nil); err != nil || everything(got) != everything(want) {
			t.Errorf("%q…: %v", saved[:8], err)
		}
	}
}

func TestBadFilesAreNamed(t *testing.T) {
	for content, want := range map[string]string{
		"":                                "there is no storage block",
		smallest + "token = SECRET\n":     "vault.hcl: line 3",
		strings.Repeat("#\n", 1<<20):      "vault.hcl",
		`{"data": {"listeners": [1, 2]}}`: "there is no storage block",
	} {
		_, err := ReadFiles(writeFile(t, t.TempDir(), "vault.hcl", content))
		if err == nil || !strings.Contains(hints.Render(err), want) || strings.Contains(hints.Render(err), "SECRET") {
			t.Errorf("%.40q: %v, want %s", content, err, want)
		}
	}
	if _, err := ReadFiles(t.TempDir()); err == nil || !strings.Contains(err.Error(), "contains no file") {
		t.Errorf("an empty directory: %v", err)
	}
}

func TestBadAnswersAreRefused(t *testing.T) {
	for name, value := range map[string]string{
		"firewall.api_clients": "0.0.0.0/0", "firewal.egress": "10.0.0.1", "api_adr": "x", "api_addr": "", "seal.token": "hvs.SECRET",
		"server_version": "latest", "profile": "vault/phone", "server.raw_storage_endpoint": "true", "a b{": "c", ".": "d",
		"join.leader.address": "127.0.0.1", "server.ui.x": "1", "cluster": "x",
	} {
		_, err := planOf(t, smallest+`seal "transit" {}`, map[string]string{name: value})
		if !errors.As(err, new(*AnswerError)) || strings.Contains(hints.Render(err), "SECRET") {
			t.Errorf("%s=%s: %v", name, value, err)
		}
	}
}

func TestReferencesAreAcceptedAsAnswers(t *testing.T) {
	for _, reference := range []string{
		"arn:aws:secretsmanager:eu-central-1:123456789012:secret:vault/unseal-token-Ab12Cd", "projects/prod-1/secrets/token",
		"https://prod.vault.azure.net/secrets/token", "file:/etc/strongroom/token",
	} {
		plan, err := planOf(t, smallest+`seal "transit" {}`, map[string]string{"seal.token": reference})
		if err != nil || !strings.Contains(string(plan.NodeHCL), reference) {
			t.Errorf("%s: %v", reference, err)
		}
	}
}

func TestValuesThatNoImageAllowsAreBlockers(t *testing.T) {
	plan, err := planOf(t, smallest+`listener "tcp" { address = "0.0.0.0:80", max_request_size = 99999999999 }`, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := subjects(plan, Blocker); got != "api_port cluster_port listener.tcp.max_request_size request_size_limit" {
		t.Errorf("blockers: %s", got)
	}
	if _, err := parametersOf(plan.Profile, plan.Parameters); err != nil {
		t.Error(err)
	}
}

func TestMembersThatDifferAreReported(t *testing.T) {
	member := func(text string) *Files { return mustRead(t, writeFile(t, t.TempDir(), "vault.hcl", text)) }
	first := member(smallest + `max_lease_ttl = "1d"`)
	same := member(strings.Replace(smallest, "0.8", "0.9", 1) + "max_lease_ttl = \"24h\"\nui = false")
	if f := find(mustPlan(t, Input{Files: first, Others: []*Files{same}}), Blocker, "members"); f != nil {
		t.Error(f.Problem)
	}
	f := find(mustPlan(t, Input{Files: first, Others: []*Files{member(smallest + "ui = true")}}), Blocker, "members")
	if f == nil || !strings.HasSuffix(f.Problem, "differ in max_lease_ttl and ui.") {
		t.Errorf("%+v", f)
	}
}

func TestWriteKeepsEditedFiles(t *testing.T) {
	plan, _ := planOf(t, smallest, nil)
	dir := filepath.Join(t.TempDir(), "new")
	for range 2 {
		if paths, err := plan.Write(dir, false); err != nil || len(paths) != 2 {
			t.Fatal(paths, err)
		}
	}
	edited := writeFile(t, dir, TemplateFile, "edited")
	os.Remove(filepath.Join(dir, NodeFile))
	_, err := plan.Write(dir, false)
	content, _ := os.ReadFile(edited)
	if entries, _ := os.ReadDir(dir); err == nil || string(content) != "edited" || len(entries) != 1 {
		t.Errorf("error %v, content %.20q, %d files", err, content, len(entries))
	}
	_, err = plan.Write(dir, true)
	if content, _ = os.ReadFile(edited); err != nil || string(content) != string(plan.Template) {
		t.Errorf("error %v, content %.20q", err, content)
	}
}

// FuzzConfiguration gives any text to both readers. A node must accept the result once the examples answer its questions.
func FuzzConfiguration(f *testing.F) {
	for _, name := range slices.Sorted(maps.Keys(configurations)) {
		if content, err := os.ReadFile(filepath.Join("testdata", name)); err == nil {
			f.Add(content)
		}
	}
	f.Add([]byte(`{"storage":{"type":"raft","raft":{"retry_join":"[{\"auto_join\":\"x\"}]"}},"listeners":[{"type":"tcp","config":{"a":[{"b":1}]}}],"max_lease_ttl":60}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		var in Input
		if parsed, err := parseFile("vault.hcl", content); err == nil {
			if files := (&Files{names: []string{"vault.hcl"}}); files.merge([]*config.Settings{parsed}) == nil {
				in.Files = files
			}
		}
		if c, err := parseSanitized(content); err == nil {
			in.Cluster = &Cluster{config: c, loginMount: "cert"}
		}
		open, err := New(in)
		if err != nil {
			return
		}
		in.Answers = examples(open)
		if plan, err := New(in); err == nil && !strings.Contains(string(plan.NodeHCL), fillIn) {
			if _, err := parseNode(t, plan); err != nil {
				t.Errorf("%v\n%s", err, plan.NodeHCL)
			}
		}
	})
}

func BenchmarkAdopt(b *testing.B) {
	benchtest.Growth(b, "adopt a configuration with %d members and headers", 5, func(b *testing.B, size int) func() {
		var joins, headers strings.Builder
		for i := range size {
			fmt.Fprintf(&joins, "retry_join { leader_api_addr = \"https://10.0.0.%d:8200\" }\n", i+1)
			fmt.Fprintf(&headers, "X-%d = [\"a\"]\n", i)
		}
		path := writeFile(b, b.TempDir(), "vault.hcl", fmt.Sprintf(
			`storage "raft" { %s } listener "tcp" { custom_response_headers { default { %s } } }`, &joins, &headers))
		return func() { mustPlan(b, Input{Files: mustRead(b, path)}) }
	})
}

// The manuals of both servers say that these settings are true by default, but in the servers they are false.
func TestAListenerKeepsRejectingRequestsThatBypassItsProxy(t *testing.T) {
	p, err := planOf(t, `storage "raft" { path = "/data" }
	listener "tcp" {
		x_forwarded_for_authorized_addrs      = "10.4.0.0/24"
		x_forwarded_for_reject_not_authorized = "true"
		x_forwarded_for_reject_not_present    = true
	}`, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"x_forwarded_for_reject_not_authorized = true", "x_forwarded_for_reject_not_present = true"} {
		if !strings.Contains(everything(p), want) {
			t.Errorf("node.hcl lacks %s", want)
		}
	}
}

func TestTheTypeOfABlockCanBeASetting(t *testing.T) {
	p, err := planOf(t, `storage "raft" { path = "/data" }
		listener "public" { type = "tcp" address = "0.0.0.0:8200" max_request_size = 1000 }
		user_lockout { type = "ldap" lockout_threshold = 3 }`, nil)
	if err != nil {
		t.Fatal(err)
	}
	got := everything(p)
	if blockers := subjects(p, Blocker); blockers != "" || !strings.Contains(got, `max_request_size = "1000"`) ||
		!strings.Contains(got, `user_lockout "ldap" { lockout_threshold = "3" }`) {
		t.Errorf("blockers: %s\n%s", blockers, p.NodeHCL)
	}
}

func TestNoPartOfAQuotedPasswordInAutoJoinIsPrinted(t *testing.T) {
	for _, password := range []string{`\"SECRET1 SECRET2\"`, `'SECRET1 SECRET2'`} {
		p, err := planOf(t, `storage "raft" {
			retry_join { auto_join = "provider=aws secret_access_key=`+password+` tag_key=a tag_value=b" }
		}`, nil)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(everything(p), "SECRET") {
			t.Errorf("%s is in the output", password)
		}
	}
}
