package baseline_test

import (
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
)

func TestAClashWithTheCatalogueSaysWhatToRename(t *testing.T) {
	const (
		duplicate = "site.yaml:10: duplicate resource: .*: rename or remove it"
		hides     = "site.yaml:10: /etc/.* has the name of the built-in /usr/lib/.*: rename your file"
		takesID   = "site.yaml:10: the ID 801 belongs to the built-in account hostcheck-.*: give acme another ID"
	)
	p := checktest.Profile()
	p.Platform = "cloud"
	p.Parameters = checktest.PluginParameters()
	for theirs, want := range map[string]string{
		serverSettings("privileges", "Nice: '-5'"):  duplicate,
		serverSettings("scratch", "Nice: '-5'"):     duplicate,
		"listener: {allow: [tcp/22]}":               duplicate,
		"account: {name: vault, uid: 700, home: /}": duplicate,
		"account: {name: acme, uid: 801, home: /}":  takesID,

		`vault_config: {path: "${server.config}", name: plugin-directory, forbid: [ui]}`: duplicate,
		siteFile("/usr/lib/systemd/system.conf.d/50-strongroom-watchdog.conf", `#\n`):    duplicate,
		siteFile("/usr/lib/systemd/system/vault.service.d/50-scratch.conf", `#\n`):       "conflict at .*/50-scratch.conf: .*: rename",
		siteFile("/etc/systemd/system/vault.service.d/50-scratch.conf", `#\n`):           hides,
		siteFile("/etc/systemd/system/vault-recovery.service", `#\n`):                    hides,
		siteFile("/etc/sysusers.d/acme.conf", `g backups 900\ng acme 801\n`):             takesID,

		`kernel_argument: {name: nvme_core.io_timeout, value: "255"}`: "kernel-disk-stalls-tolerated sets .*: remove yours",
	} {
		if _, err := compileResources(t, p, theirs); !regexp.MustCompile(want).MatchString(hints.Render(err)) {
			t.Errorf("%s: got %v, want %s", theirs, err, want)
		}
	}
}

func TestWhatDisplacesNothingIsNoClash(t *testing.T) {
	withResources(t, checktest.Profile(),
		"unit_state: {name: vault-recovery.service, state: masked}",
		"kernel_argument: {name: console, value: ttyS3}",
		siteFile("/etc/systemd/system/vault.service.d/50-acme.conf", `#\n`),
		siteFile("/etc/sysusers.d/acme.conf", `u exporter -:800 - /\nu vault 800\n`))
}

func TestASiteParameterNeedsANameAndAPortOfItsOwn(t *testing.T) {
	for parameter, want := range map[string]string{
		"name: operator_port, default: '9900'":   `"operator_port" already exists at operator.yaml:3: rename it`,
		"name: privileged_port, default: '9900'": "rename the parameter",
		"name: acme_port, default: '9811'":       "acme_port: port 9811 is already used by operator_port: set one",
	} {
		text := "family: acme\nparameters: [{" + parameter + ", type: port, description: Ours.}]\n"
		_, err := site(t, baseline.File{Name: "site.yaml", Content: []byte(text)})
		if !regexp.MustCompile(want).MatchString(hints.Render(err)) {
			t.Errorf("%s: got %v, want %s", parameter, err, want)
		}
	}
}
