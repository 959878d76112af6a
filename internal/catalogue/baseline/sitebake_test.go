package baseline_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// compileResources compiles a site control, whose first resource is at line 10.
func compileResources(t *testing.T, p control.Profile, resources ...string) (*baseline.Baseline, error) {
	t.Helper()
	text := "family: acme\ncontrols:\n  - id: acme-own\n    title: Ours\n    severity: must\n    stage: boot\n    refs: [ACME 1]\n    rationale: We need it.\n" +
		"    resources:\n      - " + strings.Join(resources, "\n      - ") + "\n"
	c, err := site(t, baseline.File{Name: "site.yaml", Content: []byte(text)})
	must.NoError(t, err)
	return c.Compile(p)
}

func withResources(t *testing.T, p control.Profile, resources ...string) *baseline.Baseline {
	t.Helper()
	b, err := compileResources(t, p, resources...)
	must.NoError(t, err)
	return b
}

func serverSettings(name, properties string) string {
	return "unit_property: {unit: vault.service, name: " + name + ", section: Service, properties: {" + properties + "}}"
}

func siteFile(path, content string) string {
	return `file: {path: ` + path + `, mode: "0644", uid: 0, gid: 0, content: "` + content + `"}`
}

// failuresAtBake lists what the bake objects to.
func failuresAtBake(t *testing.T, b *baseline.Baseline) string {
	t.Helper()
	var failures []string
	for _, c := range check.Run(t.Context(), b, "digest", checktest.Tree(t, b), control.StageImage, check.Options{}).Controls {
		for _, o := range c.Observations {
			if o.Outcome == control.Fail || o.Outcome == control.Unknown {
				failures = append(failures, c.Control.ID+": "+o.Source+": "+o.Got)
			}
		}
	}
	return strings.Join(failures, "\n")
}

func TestTheBakeAcceptsWhatASiteControlStates(t *testing.T) {
	const units = "/usr/lib/systemd/system/"
	for name, resources := range map[string][]string{
		"a variable":                 {serverSettings("a", `Environment: 'A=1 "B=2 3"'`)},
		"a variable in a drop-in":    {siteFile("/etc/systemd/system/vault.service.d/a.conf", `[Service]\nEnvironment=A=1\n`)},
		"a file of variables":        {serverSettings("a", "EnvironmentFile: -/etc/a.env"), siteFile("/etc/a.env", `A=1\n`)},
		"a variable of all units":    {siteFile("/etc/systemd/system.conf.d/a.conf", `[Manager]\nDefaultEnvironment=A=1\n`)},
		"a drop-in of all services":  {siteFile(units+"service.d/a.conf", `[Service]\nLogLevelMax=info\n`)},
		"a drop-in of hostcheck-*":   {siteFile(units+"hostcheck-.service.d/a.conf", `[Service]\nNice=1\n`)},
		"a flag of the server":       {siteFile(units+"vault.service.d/a.conf", `[Service]\nExecStart=\nExecStart=${server.binary} server -config=${server.config} -log-format=json\n`)},
		"two bind mounts":            {serverSettings("a", "BindReadOnlyPaths: /opt/a"), serverSettings("b", "BindReadOnlyPaths: /opt/b")},
		"percentages and specifiers": {serverSettings("a", `MemoryMax: 80%, SyslogIdentifier: "%N", Environment: "A=%H"`)},
		"a condition":                {"unit_property: {unit: vault.service, name: a, section: Unit, properties: {ConditionPathExists: /dev/hsm}}"},
		"a generator":                {siteFile("/usr/lib/systemd/system-generators/a", `#!/bin/sh\n`), siteFile("/etc/systemd/system-generators/b", `#!/bin/sh\n`)},
		"a service that runs once": {
			siteFile(units+"a.service", `[Unit]\nBefore=hostcheck-gate.service\n[Service]\nType=oneshot\nExecStart=/usr/bin/true\n`),
			"file: {path: /etc/systemd/system/multi-user.target.wants/a.service, target: " + units + "a.service}",
		},
	} {
		if failures := failuresAtBake(t, withResources(t, checktest.Profile(), resources...)); failures != "" {
			t.Errorf("%s:\n%s", name, failures)
		}
	}
}

func TestTheBakeRefusesUnsafeSiteControls(t *testing.T) {
	const units = "/usr/lib/systemd/system/"
	for want, resources := range map[string][]string{
		"vault-environment-clean: vault.service environment: VAULT_TOKEN (": {serverSettings("a", "Environment: A=1 VAULT_TOKEN=x")},
		"vault-environment-clean: vault.service environment: LD_PRELOAD (":  {serverSettings("a", "EnvironmentFile: /etc/a.env"), siteFile("/etc/a.env", `LD_PRELOAD=/a\n`)},
		"unit-definitions-baked: hostcheck-gate.service ExecStart":          {siteFile(units+"hostcheck-gate.service.d/a.conf", `[Service]\nExecStart=\nExecStart=/usr/bin/true\n`)},
		"tenancy-units-known: default.target: a.service": {
			siteFile(units+"a.service", `[Service]\nExecStart=/usr/bin/a\n`),
			"file: {path: /etc/systemd/system/multi-user.target.wants/a.service, target: " + units + "a.service}",
		},
	} {
		if failures := failuresAtBake(t, withResources(t, checktest.Profile(), resources...)); !strings.Contains(failures, want) {
			t.Errorf("got %q, want %q", failures, want)
		}
	}
}

func TestTheRunningServerMayHaveTheStatedVariables(t *testing.T) {
	for _, c := range []struct {
		settings, variable string
		want               control.Outcome
	}{
		{"Environment: A=1", "A", control.Pass},
		{"Environment: A=1", "VAULT_SEAL_TYPE", control.Fail},
		{"PassEnvironment: A B", "B", control.Pass},
		{"StateDirectory: a", "STATE_DIRECTORY", control.Pass},
		{"Nice: '1'", "A", control.Fail},
		// The baseline does not have this file, so only the variables that are never allowed can be told.
		{"EnvironmentFile: -/run/a.env", "A", control.Pass},
		{"EnvironmentFile: -/run/a.env", "VAULT_TOKEN", control.Fail},
	} {
		text, err := withResources(t, checktest.Profile(), serverSettings("a", c.settings)).JSON()
		must.NoError(t, err)
		b, _, err := baseline.DecodeBytes(text)
		must.NoError(t, err)
		h := checktest.Node(t, b)
		server, err := h.Process(checktest.ServerPID)
		must.NoError(t, err)
		server.Environment = append(slices.Clone(server.Environment), c.variable)
		clean, _ := b.Find("vault-environment-clean")
		if got := check.One(t.Context(), b, clean, h.SetProcess(server), control.StageRun); got.Outcome != c.want {
			t.Errorf("%s, and the process has %s: %s, want %s", c.settings, c.variable, got.Outcome, c.want)
		}
	}
}

// An EnvironmentFile= in a unit of ours would weaken the control on every node.
func TestTheCatalogueListsAllVariablesOfTheServer(t *testing.T) {
	for name, p := range checktest.Profiles() {
		if p.Distribution != "debian/trixie" {
			continue
		}
		clean, _ := checktest.Compile(t, p).Find("vault-environment-clean")
		if len(clean.Resources[0].(*resource.Process).OnlyEnvironment) == 0 {
			t.Errorf("%s: the server may have any variable that is not forbidden", name)
		}
	}
}

func TestDoubtfulSiteControlsCompileWithANotice(t *testing.T) {
	file := siteFile("/etc/a", "a")
	for resource, want := range map[string]string{
		"when: {distribution: [debian/trixie, debian/sid]}\n        " + file:          `site.yaml:3: control "acme-own": when: distribution "debian/sid" is not one of `,
		"when: {platform: [vm, toaster]}\n        " + file:                            `site.yaml:3: control "acme-own": when: platform "toaster" is not one of `,
		"when: {memory_lock: ['off', false]}\n        " + file:                        `site.yaml:3: control "acme-own": when: parameter memory_lock: "false" is not one of `,
		"sysctl:\n          name: vm.swappiness\n          value: 1 #2 swaps":         "site.yaml:12: the text ends before #2 swaps, which is a comment in YAML",
		`file: {path: /etc/a, mode: "0644", uid: 00, gid: 0, content: !!binary YQ==}`: "",
	} {
		b := withResources(t, checktest.Profile(), resource)
		if got := strings.Join(b.Notices, "\n"); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: notices %q, want %q", resource, got, want)
		}
		if _, ok := b.Find("acme-own"); !ok {
			t.Errorf("%s: the control is left out", resource)
		}
	}
}

func TestASiteParameterMayNameAnUnknownPlatform(t *testing.T) {
	c, err := site(t, baseline.File{Name: "site.yaml", Content: []byte(strings.Replace(goodSite, "type: string,", "type: string, when: {platform: [vm, toaster]}, otherwise: it has no console,", 1))})
	must.NoError(t, err)
	b, err := c.Compile(checktest.Profile())
	must.NoError(t, err)
	if len(b.Notices) != 1 || !strings.HasPrefix(b.Notices[0], `site.yaml:3: parameter acme_banner: when: platform "toaster" is not one of`) {
		t.Errorf("notices %q", b.Notices)
	}
}

func TestAWaiverMayEndWithATicketNumber(t *testing.T) {
	w, err := baseline.ParseWaivers("waivers.yaml", []byte("waivers:\n  - control: kernel-lockdown\n    reason: see ticket #12\n    owner: us\n    expires: 2027-01-31\n"))
	must.NoError(t, err)
	b := checktest.Compile(t, checktest.Profile())
	must.NoError(t, b.Waive(w, func(control.Waiver) bool { return false }))
	if len(b.Notices) != 1 || !strings.HasPrefix(b.Notices[0], "waivers.yaml:3: the text ends before #12") {
		t.Errorf("notices %q", b.Notices)
	}
}

func TestASiteControlMayRepeatAResourceOfTheCatalogue(t *testing.T) {
	p := checktest.Profile()
	p.Layout = "installed"
	b := withResources(t, p, "unit_state: {name: systemd-oomd.service, state: masked}")
	if failures := failuresAtBake(t, b); failures != "" {
		t.Error(failures)
	}
}
