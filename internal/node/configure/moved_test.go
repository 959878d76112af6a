package configure_test

import (
	"cmp"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	serverconfig "github.com/strongroom/strongroom/internal/vault/config"
)

// deployment is a part of node.hcl with the image that it needs.
type deployment struct {
	name, blocks, server string
	parameters           map[string]string
}

func movedDeployments(t *testing.T) []deployment {
	t.Helper()
	var all []deployment
	for _, section := range strings.Split(read(t, "testdata", "moved.txt"), "\n## ")[1:] {
		d := deployment{server: "vault", parameters: map[string]string{}}
		d.name, d.blocks, _ = strings.Cut(section, "\n")
		if strings.Contains(d.blocks, "# server: openbao") {
			d.server = "openbao"
		}
		for word := range strings.FieldsSeq(regexp.MustCompile(`# bake: (.*)`).FindStringSubmatch(d.blocks)[1]) {
			if name, value, ok := strings.Cut(word, "="); ok {
				d.parameters[name] = value
			} else {
				maps.Copy(d.parameters, checktest.PluginParameters())
			}
		}
		all = append(all, d)
	}
	if len(all) != 20 {
		t.Fatalf("there are %d deployments", len(all))
	}
	return all
}

const consulToken = "6f1ed002-ab55-4b8c-9d3e-0c1f5e2a7b44"

// prepare returns a machine of the deployment's image. One CA is that of the cluster, of its clients and of Consul.
func (d deployment) prepare(t *testing.T, ca *certtest.CA) (configure.Options, *baseline.Baseline) {
	t.Helper()
	profile := checktest.Profile()
	profile.Server, profile.Parameters = d.server, d.parameters
	b := checktest.Compile(t, profile)
	text := strings.NewReplacer("CONSUL", "consul.example:8501", "STATSD", "127.0.0.1:8125").Replace(d.blocks)
	text = strings.NewReplacer(":8200", ":"+cmp.Or(d.parameters["api_port"], "8200"),
		"firewall {", "firewall {\n  egress = [\"10.3.0.0/24\"]").Replace(config) + text
	o, _, _ := machine(t, nodetest.Credentials(ca, text, "node.example", "127.0.0.1"))
	cert, key := ca.Issue(certtest.Today(), "client.example")
	for name, content := range map[string]string{
		"clients.ca": string(ca.PEM), "consul.ca": string(ca.PEM), "consul.token": consulToken + "\n", "seal.secret": "4711",
		"consul.client.crt": string(cert), "consul.client.key": string(key),
	} {
		put(t, o.Credentials, "strongroom."+name, content)
	}
	var err error
	if o.Baked, err = render.BakedFrom(b.Profile.Parameters); err != nil {
		t.Fatal(err)
	}
	o.Server = checktest.Product(t, b.Profile)
	return o, b
}

// configured runs configure, requires that the gate's controls of the configuration pass, and returns the file.
func configured(t *testing.T, o configure.Options, b *baseline.Baseline) string {
	t.Helper()
	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	content := read(t, o.Root, o.Server.Config)
	h, checked := hosttest.New().File(o.Server.Config, content), 0
	for _, c := range b.Controls {
		for _, r := range c.Resources {
			if kind := r.Key().Kind; kind != "vault_config" && kind != "server_settings" {
				continue
			}
			for _, got := range r.Verify(t.Context(), h, control.StageBoot) {
				if checked++; got.Outcome != control.Pass || strings.Contains(got.Got, consulToken) {
					t.Errorf("%s: %s: want %s, got %s (%v)", c.ID, got.Source, got.Want, got.Got, got.Err)
				}
			}
		}
	}
	if checked < 30 {
		t.Errorf("only %d facts were checked", checked)
	}
	return content
}

func TestPublicDeploymentsPassTheGateWithAllTheirSettings(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	for _, d := range movedDeployments(t) {
		t.Run(d.name, func(t *testing.T) {
			o, b := d.prepare(t, ca)
			got, err := serverconfig.Parse("result", []byte(configured(t, o, b)))
			if err != nil {
				t.Fatal(err)
			}
			written, err := serverconfig.Parse("node.hcl", []byte(read(t, o.Credentials, "strongroom.node.hcl")))
			if err != nil {
				t.Fatal(err)
			}
			image := settings.Image{Server: d.server, Parameters: b.Profile.Parameters}
			for name, values := range written.All() {
				name, inBlock := strings.CutPrefix(name, "server.")
				for _, value := range values {
					v := image.Evaluate(name, []string{value.Text})
					if !inBlock || v.Harmless || v.Setting.Class == settings.Ours || v.Setting.Type.Reference {
						continue
					}
					want := strings.Join(v.Values, ",")
					if name == "listener.tcp.address" { // the API's has both address families
						want = want[strings.LastIndexByte(want, ':'):]
					}
					has := func(have serverconfig.Value) bool { return strings.HasSuffix(have.Text, want) }
					if v.Problem != nil || !slices.ContainsFunc(got.Values(name), has) {
						t.Errorf("%s is %v, want %s (%v)", name, got.Values(name), want, v.Problem)
					}
				}
			}
			if _, err := os.Stat(o.Root + "/run/vault/settings/" + render.ConsulTokenFile); err != nil && d.server == "vault" {
				t.Errorf("the file that the unit names: %v", err)
			}
		})
	}
}
