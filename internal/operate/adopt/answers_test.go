package adopt

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// visitKeys calls visit with the name of each key, under each label that its blocks can have.
func visitKeys(s hclfile.Schema, prefix string, visit func(name string, k hclfile.Key)) {
	for _, k := range s.Keys {
		visit(prefix+k.Name, k)
	}
	for _, b := range s.Blocks {
		for _, kind := range b.Kinds.List {
			visitKeys(b, prefix+b.Name+"."+kind.Name+".", visit)
			visitKeys(kind, prefix+b.Name+"."+kind.Name+".", visit)
		}
		if !b.Labelled {
			visitKeys(b, prefix+b.Name+".", visit)
		} else if len(b.Kinds.List) == 0 {
			visitKeys(b, prefix+b.Name+".label.", visit)
		}
	}
}

// visitSettings calls visit for each setting that the server block accepts, with the name of its answer.
func visitSettings(server string, visit func(name string, row settings.Setting)) {
	for _, row := range settings.Table() {
		isAccepted := row.Class == settings.Free || row.Class == settings.Bounded
		if isAccepted && (row.Only == "" || row.Only == server) {
			visit("server."+strings.NewReplacer("*.*", "default.x-team", "*", "ldap").Replace(row.Name), row)
		}
	}
}

// keyOfAnswer returns the key that an answer adds to an empty node.hcl.
func keyOfAnswer(t *testing.T, server, name string) *item {
	p := &planner{Plan: &Plan{Server: server}, node: &item{isBlock: true}, answers: map[string]string{name: "a,b"}}
	must.NoError(t, p.applyAnswers())
	return p.node.keys()[0]
}

func TestAnswersReachEveryKeyWithItsType(t *testing.T) {
	for _, server := range []string{"vault", "openbao"} {
		visitKeys(node.Schema(node.Image{Server: server}), "", func(name string, want hclfile.Key) {
			if want.Type == hclfile.Object {
				name += ".entry"
			}
			k := keyOfAnswer(t, server, name)
			place := k.name
			for b := k.parent; b.parent != nil; b = b.parent {
				place = strings.TrimSuffix(b.name+"."+b.label, ".") + "." + place
			}
			if place != name || k.isList != (want.Type == hclfile.List) || k.parent.isObject != (want.Type == hclfile.Object) {
				t.Errorf("%s is at %s, as %+v", name, place, k)
			}
		})
		visitSettings(server, func(name string, row settings.Setting) {
			if k := keyOfAnswer(t, server, name); "server."+k.setting() != name || k.isList != row.Type.List {
				t.Errorf("%s is at %s, as %+v", name, k.setting(), k)
			}
		})
	}
}

// completePlan gives answers, each as NAME=VALUE, and answers the remaining questions by their examples.
func completePlan(t *testing.T, text string, given ...string) *Plan {
	t.Helper()
	answers := map[string]string{}
	for _, answer := range given {
		name, value, _ := strings.Cut(answer, "=")
		answers[name] = value
	}
	open, err := planOf(t, text, answers)
	must.NoError(t, err)
	maps.Copy(answers, examples(open))
	plan, err := planOf(t, text, answers)
	must.NoError(t, err)
	return plan
}

func TestAnswersOfEveryShapeGiveAValidFile(t *testing.T) {
	const old = smallest + `listener "tcp" { address = "0.0.0.0:8200" }
		listener "tcp" { address = "0.0.0.0:8300" }`
	for want, answers := range map[string][]string{
		`hide_uninitialised = true`:              {"firewall.hide_uninitialised=true", "firewall.strict_egress=true"},
		`api_clients = ["10.0.0.0/8"]`:           {"firewall.public_api=false"},
		`egress = ["[2001:db8::7]:636"]`:         {"firewall.egress=[2001:db8::7]:636"},
		`virtual_ips = ["10.0.0.1", "10.0.0.2"]`: {"virtual_ips=10.0.0.1,10.0.0.2"},
		`tolerate = ["audit", "leases"]`:         {`join.tolerate=["audit", "leases"]`},
		`prefix_filter = ["+a", "-b"]`:           {"server.telemetry.prefix_filter=+a,-b"},
		`X-Note = ["a, b c"]`:                    {"server.listener.custom_response_headers.default.x-note=a, b c"},
		`} } redact_version = true } } firewall`: {"server.listener[2].redact_version=true"},
		`request_size_limit = "536870912"`:       {"server.listener.tcp.max_request_size=536870912"},
		`user_lockout "ldap" {`:                  {"server.user_lockout.ldap.lockout_threshold=3"},
		`performance_multiplier = "2"`:           {"server.storage.performance_multiplier=2"},
		`standby_reads = false }`:                {"profile=openbao/vm", "raft.standby_reads=false"},
		`memory_lock = "off"`:                    {"memory_lock=off"},
		`log_shipping = "journal-upload"`:        {"logs.receiver=https://10.9.0.1:19000", "firewall.log_receivers=10.9.0.1"},
		`retire "azure" { }`:                     {"retire.azure="},
		`basic_auth = { prometheus =`:            {"telemetry.basic_auth.prometheus=$2y$10$" + strings.Repeat("a", 53)},
		`egress = ["a.test:1", "b.test:2"]`:      {`firewall.egress=a.test:1,["b.test:2"]`},
		`address = "https://10.0.0.2:8200"`:      {`join.leader.address=["https://10.0.0.1:8200", "https://10.0.0.2:8200"]`},
		`--nodes a.test`:                         {`node_names=["a.test"]`},
		`addrs = "10.0.0.1,10.0.0.2"`:            {`server.listener.x_forwarded_for_authorized_addrs=["10.0.0.1", "10.0.0.2"]`},
		`sink "s3" { bucket = "backups"`: {
			"snapshot.sink.s3.bucket=backups", "snapshot.sink.s3.region=eu-west-1",
			"snapshot.recipients=age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75",
		},
		`vlan "eno1.7" {`: {
			"network.ethernet.eno1.dhcp4=true", `network.vlan."eno1.7".id=7`, `network.vlan."eno1.7".link=eno1`,
			`network.vlan."eno1.7".addresses=10.7.0.2/24`,
		},
	} {
		t.Run(answers[0], func(t *testing.T) {
			plan := completePlan(t, old, answers...)
			outboundRules(t, plan)
			if !strings.Contains(everything(plan), want) || plan.Count(Blocker) > 0 {
				t.Errorf("want %s; blockers: %s\n%s", want, subjects(plan, Blocker), plan.NodeHCL)
			}
		})
	}
}

func TestBadNamesOfAnswersSayHowToWriteThem(t *testing.T) {
	for name, want := range map[string]string{
		"snapshot.sink.bucket": "the labels are", "telemetry.basic_auth": "basic_auth.NAME=VALUE", "virtual_ips[2]": "only a block",
		"join.leader[0].ca": "with dots", "audit.file": "add one of its keys", "firewall.strict_egres": "strict_egress",
		"firewall.strict_egress": "true",
	} {
		_, err := planOf(t, smallest, map[string]string{name: "x"})
		if !errors.As(err, new(*AnswerError)) || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: %v, want %s", name, err, want)
		}
	}
}

func TestEgressWithoutStrictnessListsNetworks(t *testing.T) {
	plan := completePlan(t, smallest+`telemetry { statsd_address = "10.4.9.9:8125" }`, "firewall.strict_egress=false")
	if c := must.Get(parseNode(t, plan)); c.StrictEgress() || !slices.Contains(c.Firewall.Egress, "10.4.9.9/32") {
		t.Errorf("%s", plan.NodeHCL)
	}
}

func TestProxyOrPortMakesEgressStrict(t *testing.T) {
	for answer, says := range map[string]string{"proxy.url=http://proxy.test:3128": "bypass the proxy", "firewall.egress=a.test:1": "strict all the same"} {
		plan := completePlan(t, smallest+`seal "gcpckms" { credentials = "/a.json" }
			telemetry { statsd_address = "10.4.9.9:8125" }`, "firewall.strict_egress=false", answer)
		networks := must.Get(parseNode(t, plan)).Firewall.Egress
		if rules := outboundRules(t, plan); len(networks) > 0 || !slices.Contains(rules, gcpTokens+":443") {
			t.Errorf("%s: a node allows %v and %v", answer, networks, rules)
		}
		if !strings.Contains(everything(plan), says) {
			t.Errorf("%s: no finding says %q", answer, says)
		}
	}
}

func TestListInBracketsMustBeJSON(t *testing.T) {
	for _, name := range []string{"server.telemetry.dogstatsd_tags", "node_names"} {
		for _, answer := range []string{"[a:b,c:d]", "['a']", `["a"`} {
			if _, err := planOf(t, smallest, map[string]string{name: answer}); !errors.As(err, new(*AnswerError)) {
				t.Errorf("%s=%s: %v", name, answer, err)
			}
		}
	}
}

func TestEmptyAnswerThatRemovesNothingIsReported(t *testing.T) {
	for name, want := range map[string]bool{"server.uii": true, "server.listener": true, "server.ui": false, "firewall.egress": false} {
		plan := must.Get(planOf(t, smallest+"ui = true", map[string]string{name: ""}))
		if got := strings.Contains(everything(plan), "removes nothing"); got != want {
			t.Errorf("%s: reported = %t", name, got)
		}
	}
}

// The blocker for a collector on the member has this subject.
func TestAnswerReplacesTheCollectorOfTheServerBlock(t *testing.T) {
	for _, key := range []string{"statsd_address", "dogstatsd_addr"} {
		plan := completePlan(t, smallest+`telemetry { `+key+` = "127.0.0.1:8125" }`, "telemetry."+key+"=10.4.0.1:8125")
		if plan.Count(Blocker) > 0 {
			t.Errorf("blockers: %s", subjects(plan, Blocker))
		}
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(`network.vlan."a.7".route[2].to`, "default")
	f.Add("server.listener.custom_response_headers.4xx.a", `["b"]`)
	f.Add("telemetry.basic_auth.a", "")
	f.Add("firewall.egress", "a.example.net:1")
	files := mustRead(f, "testdata/transit.hcl")
	given := examples(mustPlan(f, Input{Files: files}))
	f.Fuzz(func(t *testing.T, name, value string) {
		answers := maps.Clone(given)
		answers[name] = value
		plan, err := New(Input{Files: files, Answers: answers})
		if err != nil || strings.Contains(string(plan.NodeHCL), fillIn) {
			return
		}
		if _, err := parseNode(t, plan); err != nil {
			t.Errorf("%v\n%s", err, plan.NodeHCL)
		}
	})
}
