package scaffold

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestReceiverIsTakenAsPeopleWriteIt(t *testing.T) {
	for value, want := range map[string]string{
		"Logs.Example.net.":                     "logs.example.net:19532",
		"logs.example.net:443":                  "logs.example.net:443",
		"https://logs.example.net/":             "logs.example.net:19532",
		"HTTPS://logs.example.net:19532/upload": "logs.example.net:19532",
		"URL=https://192.0.2.8:19000":           "192.0.2.8:19000",
		"192.000.002.008":                       "192.0.2.8:19532",
		"2001:DB8::8":                           "[2001:db8::8]:19532",
		"[2001:db8::8]:443":                     "[2001:db8::8]:443",
	} {
		if got, err := parseReceiver(value); err != nil || got.Address() != want {
			t.Errorf("%s: got %s and %v, want %s", value, got.Address(), err, want)
		}
	}
}

func TestReceiverWithAPrivateCAReachesTheImageAndTheNodes(t *testing.T) {
	newUser(t)
	ca := certtest.NewCA(t, certtest.Today()).PEM
	put(t, "logs.pem", slices.Concat(ca, certtest.KeyPEM(t, certtest.NewKey(t))))
	must.Get(Init(t.Context(), request(onVM+"log-receiver:logs.example.net:443 log-receiver-ca:logs.pem ui:Y")))
	requireNoSecret(t)
	site, seed := openSite(t)
	c := site.Written.Machines[0].Config
	parameters := must.Get(bake.Expected("prod")).Parameters
	got := fmt.Sprintln(*c.Logs, c.EgressRules(""), parameters["log_shipping"], parameters["log_port"], c.Server.Top().Text("ui"))
	if want := "{https://logs.example.net:443 credential:strongroom.logs.ca} [logs.example.net:443] journal-upload 443 true\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if !bytes.Equal(seed[node.CredentialLogsCA], ca) {
		t.Errorf("the seed has the CA %q", seed[node.CredentialLogsCA])
	}
}

func TestTerminalIsAskedAboutLogsAndTheUI(t *testing.T) {
	newUser(t)
	inventory, _ := converse(t, "node-address:192.0.2.11/24",
		[2]string{"DNS name", "vault.example.net"},
		[2]string{"Server with systemd-journal-remote", "192.0.2.8"},
		[2]string{"File with the CA of the log receiver", ""},
		[2]string{"Turn the server's web UI on (yes, no) [no]", "yes"})
	for _, want := range []string{`"https://192.0.2.8:19532"`, `"file:/etc/ssl/certs/ca-certificates.crt"`, "\n    ui = true"} {
		if !strings.Contains(inventory, want) {
			t.Errorf("no %q in\n%s", want, inventory)
		}
	}
}

func TestLabCanHaveTheUI(t *testing.T) {
	newUser(t)
	r := request("platform:container ui:yes")
	r.Platforms = append(r.Platforms, lab.Containers{})
	must.Get(Init(t.Context(), r))
	site := must.Get(machines.Open("prod", "container.hcl", must.Get(bake.Expected("prod"))))
	if site.Written.Machines[0].Config.Server.Top().Text("ui") != "true" || !bytes.Contains(site.Content, []byte("trailing_logs")) {
		t.Errorf("got\n%s", site.Content)
	}
}

func TestDefaultsAreShownAndTheirCommentsWork(t *testing.T) {
	newUser(t)
	if result := must.Get(Init(t.Context(), request(onVM))); strings.Contains(fmt.Sprint(result.Warnings), "audit log") {
		t.Errorf("the warnings are %q", result.Warnings)
	}
	usual := must.Get(bake.Expected("prod")).Parameters
	inventory := string(must.Get(os.ReadFile("prod/libvirt.hcl")))
	if !strings.Contains(inventory, "end after "+usual["max_lease_ttl"]+", unless you tune") || usual["log_port"] != usualLogPort {
		t.Errorf("the parameters are %v, and the inventory is\n%s", usual, inventory)
	}
	replace(t, "prod/"+bake.TemplateFile, `# max_lease_ttl = "`+usual["max_lease_ttl"], `max_lease_ttl = "768h`)
	replace(t, "prod/libvirt.hcl", "# server {", "server {")
	site, _ := openSite(t)
	limit := must.Get(bake.Expected("prod")).Parameters["max_lease_ttl"]
	if ui := site.Written.Machines[0].Config.Server.Top().Text("ui"); limit != "768h" || ui != "true" {
		t.Errorf("the limit is %s, and ui is %q", limit, ui)
	}
}

func TestAdoptedClusterCanShipItsLogs(t *testing.T) {
	adoptOldServer(t)
	must.Get(Init(t.Context(), request(fromMove+"log-receiver:192.0.2.8")))
	site, _ := openSite(t)
	if site.Written.Machines[0].Config.Logs == nil || !bytes.Contains(site.Content, []byte("end after 768h")) {
		t.Errorf("got\n%s", site.Content)
	}
}
