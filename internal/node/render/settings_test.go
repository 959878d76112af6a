package render_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/httpclient"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/catalogue/settings/settingstest"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
)

const start = `cluster { name = "test" }
api_addr     = "https://node.example:8200"
cluster_addr = "https://10.1.2.3:8201"
firewall {
  egress        = ["0.0.0.0/0"]
  cluster_peers = ["10.1.2.0/24"]
}
`

func compile(t testing.TB, server string, parameters map[string]string) *baseline.Baseline {
	p := checktest.Profile()
	p.Server, p.Parameters = server, parameters
	return checktest.Compile(t, p)
}

// rendered returns the server's configuration for the end of a node.hcl.
func rendered(t testing.TB, b *baseline.Baseline, blocks string) (string, error) {
	t.Helper()
	baked, err := render.BakedFrom(b.Profile.Parameters)
	if err != nil {
		t.Fatal(err)
	}
	c, err := node.Parse("node.hcl", []byte(start+strings.ReplaceAll(blocks, "CONSUL", "consul.example:8501")), baked.Image(b.Profile.Server))
	if err != nil {
		return "", err
	}
	c.Audit = []node.AuditDevice{
		{Type: "file", Options: map[string]string{"file_path": "/var/log/openbao/audit.log"}},
		{Type: "syslog", Options: map[string]string{"tag": "openbao-audit"}},
	}
	return string(render.ServerConfig(checktest.Product(t, b.Profile), *c, baked)), nil
}

// verify returns the controls of the configuration that do not pass, and what the report lists as differences.
func verify(t testing.TB, b *baseline.Baseline, content string) (failed, differences []string) {
	h := hosttest.New().File(checktest.Product(t, b.Profile).Config, content)
	for _, c := range b.Controls {
		for _, r := range c.Resources {
			if kind := r.Key().Kind; kind != "vault_config" && kind != "server_settings" {
				continue
			}
			for _, o := range r.Verify(t.Context(), h, control.StageBoot) {
				if o.Outcome != control.Pass {
					failed = append(failed, c.ID+": "+o.Source+": "+o.Got)
				} else if usual, differs := strings.CutPrefix(o.Want, resource.NotDefault); differs {
					differences = append(differences, strings.Fields(o.Source)[1]+" "+o.Got+" ("+usual)
				}
			}
		}
	}
	return failed, differences
}

func TestEmptyServerBlockChangesNothing(t *testing.T) {
	for _, server := range []string{"vault", "openbao"} {
		b := compile(t, server, nil)
		want, _ := rendered(t, b, "")
		got, err := rendered(t, b, `server { listener "tcp" {} storage "raft" {} telemetry {} user_lockout "all" {} }`)
		if failed, differences := verify(t, b, want); err != nil || got != want || failed != nil || differences != nil {
			t.Errorf("%s: %v, %v, %v\n%s", server, err, failed, differences, got)
		}
	}
}

func TestEveryListenerMakesClientsRetryARedirect(t *testing.T) {
	const ownHeader = `server { listener "tcp" { custom_response_headers { "307" = { "X-Team" = ["a"] } } } }`
	for _, server := range []string{"vault", "openbao"} {
		b := compile(t, server, nil)
		for _, c := range []struct {
			blocks                 string
			locations, differences int
		}{
			{"", 1, 0},
			{ownHeader, 1, 1},
			{`server { listener "tcp" { address = "127.0.0.1:8300" } }`, 2, 1},
		} {
			content, err := rendered(t, b, c.blocks)
			failed, differences := verify(t, b, content)
			if err != nil || failed != nil || len(differences) != c.differences || strings.Count(content, httpclient.RetryLocation) != c.locations {
				t.Errorf("%s, %s: %v, %v, %v\n%s", server, c.blocks, err, failed, differences, content)
			}
		}
	}
}

func TestEverySettingOfTheTablePassesTheGateAndIsReported(t *testing.T) {
	for _, server := range []string{"vault", "openbao"} {
		b := compile(t, server, map[string]string{settings.ProxyCertificates: "on"})
		leave := func(name string) bool { return strings.HasSuffix(name, "tls_disable_client_certs") }
		content, err := rendered(t, b, settingstest.Everything(server, leave))
		failed, differences := verify(t, b, content)
		if err != nil || failed != nil {
			t.Fatalf("%s: %v, %v\n%s", server, err, failed, content)
		}
		for _, s := range settings.Table() {
			reported := slices.ContainsFunc(differences, func(d string) bool { return strings.HasPrefix(d, settingstest.Name(s)+" ") })
			expected := s.Type.Values != "" && (s.Only == "" || s.Only == server) && !leave(s.Name) &&
				s.Default != settingstest.Example(s) && s.Name != settings.Consul+".token"
			if expected && !reported {
				t.Errorf("%s: the report lacks %s", server, s.Name)
			}
		}
	}
}

func TestGateFailsForEveryRefusedSettingInEveryListener(t *testing.T) {
	for _, server := range []string{"vault", "openbao"} {
		b := compile(t, server, nil)
		good, _ := rendered(t, b, "")
		for _, s := range append(slices.Clone(settings.Table()), settings.Setting{Name: "listener.tcp.new", Class: settings.Unknown}) {
			values := map[string]string{settingstest.Name(s): "999999999999"}
			switch {
			case s.Class == settings.Ours || s.Class == settings.Free || s.Only != "" && s.Only != server:
				continue
			case s.Name == "listener.unix" || s.Name == "service_registration.kubernetes":
				values = map[string]string{s.Name + ".address": "/run/socket"}
			case s.AtLeast != "" || s.Harmless == "true":
				values[settingstest.Name(s)] = "0"
			case s.Class == settings.Bounded && s.AtMost == "":
				continue
			}
			if strings.HasPrefix(s.Name, settings.Listener) {
				values["listener.tcp.address"] = "[::]:8300"
			}
			failed, _ := verify(t, b, good+settingstest.Block(values))
			named := func(text string) bool { return strings.Contains(text, ": "+settingstest.Name(s)+" ") }
			if !slices.ContainsFunc(failed, named) {
				t.Errorf("%s: %s: got %v", server, s.Name, failed)
			}
		}
	}
}

func TestReportShowsDifferencesButNotUnknownValues(t *testing.T) {
	b := compile(t, "vault", map[string]string{settings.Extra: "new.flag new.text"})
	content, err := rendered(t, b, `server { ui = true max_lease_ttl = "1d" new { flag = true text = "private" } }`)
	failed, got := verify(t, b, content)
	want := []string{"ui true (false)", "new.flag set (not set)", "new.text set (not set)"}
	if err != nil || failed != nil || !slices.Equal(got, want) || !strings.Contains(content, "flag = true\n") {
		t.Errorf("%v, %v, %q\n%s", err, failed, got, content)
	}
}

// With the baseline of an earlier release, a setting is either refused or passes that baseline's controls.
func TestEarlierBaselinesGetOnlyWhatTheyAllow(t *testing.T) {
	for _, release := range surface.Releases(t) {
		seen := map[string]bool{}
		for name, files := range release.Overlays {
			var b *baseline.Baseline
			for _, f := range files {
				if strings.HasSuffix(f.Path, "/baseline.json") {
					b, _, _ = baseline.DecodeBytes(f.Content)
				}
			}
			if b == nil {
				t.Fatalf("%s %s has no baseline", release.Commit, name)
			}
			if seen[b.Profile.Server] {
				continue
			}
			seen[b.Profile.Server] = true
			accepted := 0
			for _, s := range settings.Table() {
				if s.Type.Values == "" {
					continue
				}
				block := "server {\n" + settingstest.Block(map[string]string{settingstest.Name(s): settingstest.Example(s)}) + "}"
				content, err := rendered(t, b, block)
				if err != nil {
					continue
				}
				accepted++
				if failed, _ := verify(t, b, content); failed != nil {
					t.Errorf("%s %s: %s: %v", release.Commit, name, s.Name, failed)
				}
			}
			_, err := rendered(t, b, "server { ui = true }")
			if accepted < 30 || err != nil {
				t.Errorf("%s %s: %d settings are accepted, and ui: %v", release.Commit, name, accepted, err)
			}
		}
	}
}

// Whatever the block contains, it is refused with a line, or the result is within the table.
func FuzzServerBlock(f *testing.F) {
	b := compile(f, "vault", map[string]string{settings.Extra: "new new.a.b", settings.ProxyCertificates: "on"})
	everything := settingstest.Everything("vault", func(name string) bool { return strings.HasSuffix(name, "client_certs") })
	for _, seed := range []string{
		strings.TrimSuffix(strings.TrimPrefix(everything, "server {"), "}\n"), `new = [1, 0x2, true]`, `new "a" { b = "${\"}" }`,
		`{"ui": true, "listener": [{"tcp": {"address": ":8300"}}]}`, "new = <<E\n\"\nraw_storage_endpoint = true\nE\n",
		`listener "tcp" { custom_response_headers { "4xx" = { "A-B" = ["\" }", "c"] } } }`, `user_lockout { type = "ldap" }`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, block string) {
		content, err := rendered(t, b, "server {\n"+block+"\n}\n")
		if err != nil {
			if errs, _ := errors.AsType[node.ConfigErrors](err); len(errs) == 0 || errs[0].Line < 1 {
				t.Fatalf("an error without a line: %v", err)
			}
			return
		}
		failed, _ := verify(t, b, content)
		// The first is a should. The second is for what looks like a secret, which is allowed to stop the node.
		failed = slices.DeleteFunc(failed, func(text string) bool {
			return strings.HasPrefix(text, "vault-telemetry-kept") || strings.HasPrefix(text, "vault-config-secretless")
		})
		if len(failed) > 0 {
			t.Fatalf("%v\n%s", failed, content)
		}
	})
}
