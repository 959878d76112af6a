//go:build linux

package layouts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// ofTheMachine are the checks that depend on the release of the server, or on the machine that runs the tests, which
// namespaces share. The tests of internal/testkit/stockdebian cover them in virtual machines.
var ofTheMachine = strings.Fields(`
	clock-synchronised memory-crash-kernel-absent memory-swap-off vault-apparmor-confined server-files-limit server-supported
	vault-templates-strict data-partitions-own`)

// layouts lists the checks that each layout does not meet: in its sound variant, in its unsound variant, and after the
// fixes of the unsound variant. What remains then needs a person. Every server that is initialised has a root token,
// and no host sends its logs; these two findings are left out.
var layouts = []struct{ name, sound, unsound, mended string }{
	{name: "hashicorp-package", unsound: "logs-shipped secret-files-closed vault-config-immutable storage-closed"},
	{name: "openbao-package", unsound: "logs-shipped vault-config-immutable storage-closed"},
	{name: "ansible-role", unsound: "logs-shipped vault-config-immutable vault-privileges-confined", mended: "vault-privileges-confined"},
	{
		name:    "puppet-module",
		unsound: "logs-shipped secret-files-closed vault-config-immutable vault-privileges-confined",
		mended:  "vault-config-immutable vault-privileges-confined", // People install programs beside the server, and it has a TPM.
	},
	{
		name:    "supervisord",
		sound:   "vault-privileges-confined",
		unsound: "logs-shipped vault-config-immutable vault-privileges-confined tenancy-units-known",
		mended:  "vault-privileges-confined tenancy-units-known",
	},
	{name: "nixos", unsound: "logs-shipped secret-files-closed vault-privileges-confined storage-closed", mended: "vault-privileges-confined"},
	{name: "certbot", unsound: "logs-shipped vault-config-immutable vault-privileges-confined vault-service-account"},
	{
		name:    "consul-storage",
		unsound: "vault-config-secretless secret-files-closed vault-seal-authenticated",
		mended:  "vault-config-secretless network-default-deny secret-files-closed vault-seal-authenticated", // Consul has a port to review.
	},
	{
		name:    "proxy-in-front",
		sound:   "tenancy-units-known",
		unsound: "logs-shipped tenancy-units-known tls-certificate-valid tls-plaintext-refused tls-versions-new",
		// A person has to review the port of the proxy, and the listener without TLS.
		mended: "network-default-deny tenancy-units-known tls-certificate-valid tls-plaintext-refused tls-versions-new",
	},
}

// findings calls f for each observation that fails or is unknown.
func findings(d *report.Document, f func(id string, o report.Observation)) {
	for _, c := range d.Controls {
		for _, o := range c.Observations {
			expected := c.ID == "api-root-tokens-none" && o.Outcome == control.Fail || c.ID == "logs-shipped" && o.Source == "logs"
			// What a crash leaves behind depends on a setting of the machine's kernel.
			shared := slices.Contains(ofTheMachine, c.ID) || c.ID == "memory-core-dumps-off" && o.Source == "core_pattern"
			ofTheTest := c.ID == "unseal-keys-absent" && strings.HasPrefix(o.Source, "/.test/")
			if (o.Outcome == control.Fail || o.Outcome == control.Unknown) && !expected && !shared && !ofTheTest {
				f(c.ID, o)
			}
		}
	}
}

// requireFindings compares the checks that are not met. An unknown one has a question mark.
func requireFindings(t *testing.T, when string, d *report.Document, want string) {
	t.Helper()
	var got []string
	var details strings.Builder
	findings(d, func(id string, o report.Observation) {
		got = append(got, id+map[control.Outcome]string{control.Unknown: "?"}[o.Outcome])
		fmt.Fprintf(&details, "%s: %s: %s%s\n%s\n", id, o.Source, o.Got, o.Error, o.Fix)
	})
	slices.Sort(got)
	wanted := slices.Sorted(strings.FieldsSeq(want))
	if got = slices.Compact(got); !slices.Equal(got, wanted) {
		t.Errorf("%s, not met:\n got %s\nwant %s\n%s", when, got, wanted, details.String())
	}
}

// command matches a line of a fix that is not a comment.
var command = regexp.MustCompile(`(?m)^[^#\n]`)

// TestLayouts checks each layout. On the unsound variant it pastes every printed fix twice, restarts the server and
// rotates its logs. The server must then run, its neighbours must have lost nothing, the same machines and people must
// get in as before, and the findings must be gone.
func TestLayouts(t *testing.T) {
	hostcheck := buildHostcheck(t)
	for _, l := range layouts {
		t.Run(l.name+" is sound", func(t *testing.T) {
			t.Parallel()
			m := start(t, hostcheck, l.name, "sound")
			requireFindings(t, "at first", m.verify(), l.sound)
			m.run("neighbours")
		})
		t.Run(l.name+" is mended", func(t *testing.T) {
			t.Parallel()
			m := start(t, hostcheck, l.name, "unsound")
			first := m.verify()
			requireFindings(t, "at first", first, "network-default-deny firewall-outbound ssh-absent ssh-hardened "+l.unsound)
			waysIn := m.waysIn()
			waysIn.require(t, "lan 203.0.113.3 tcp 8200", "operator logs in from lan")
			before := m.run("neighbours >/dev/null; server_id")
			for range 2 {
				findings(first, func(_ string, o report.Observation) { m.run(o.Fix) })
			}
			if after := m.run("server_id"); after != before {
				t.Errorf("the fixes ended the server's process %s", before)
			}
			m.run("restart; unseal; rotate; neighbours")
			waysIn.requireSame(t, m.waysIn())
			last := m.verify()
			// A person has to decide whether root may log in.
			requireFindings(t, "after the fixes", last, "firewall-outbound ssh-absent ssh-hardened "+l.mended)
			findings(last, func(id string, o report.Observation) {
				if command.MatchString(o.Fix) {
					t.Errorf("%s still has commands to offer:\n%s", id, o.Fix)
				}
			})
		})
	}
}

// TestServerIsFoundInEveryState follows one server through an edit, an upgrade and a stop.
func TestServerIsFoundInEveryState(t *testing.T) {
	m := start(t, buildHostcheck(t), "puppet-module", "sound")
	says := func(id string) string {
		var all string
		findings(m.verify(), func(have string, o report.Observation) {
			if have == id {
				all += o.Got + o.Error + "\n"
			}
		})
		return all
	}
	for _, step := range []struct{ script, check, want string }{
		{"echo >>/etc/vault/config.json", "updates-active", "/etc/vault/config.json"},
		{"cp -a /opt/vault-1 /opt/vault-2; ln -sf /opt/vault-2/bin/vault /usr/local/bin/vault", "updates-active", "now leads to /opt/vault-2"},
		{"systemctl stop vault", "server-found", "systemctl start vault.service"},
		{"chmod 644 /etc/vault/ssl/vault.key", "secret-files-closed", "read access for every account to /etc/vault/ssl/vault.key"},
	} {
		m.run(step.script)
		if got := says(step.check); !strings.Contains(got, step.want) {
			t.Errorf("after %q, %s says %q, want %q", step.script, step.check, got, step.want)
		}
	}
}
