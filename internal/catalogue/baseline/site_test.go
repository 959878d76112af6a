package baseline_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const goodSite = `family: acme
parameters:
  - {name: acme_banner, type: string, default: authorised use only, pattern: "[a-z ]+", description: What acme says.}
controls:
  - id: acme-banner-shown
    title: The banner of Acme is in place on ${server.name} nodes
    severity: should
    stage: boot
    refs: ["ACME 12.3"]
    rationale: Legal asks for it.
    fix: rebuild the image
    resources:
      - file: {path: /etc/issue, mode: "0644", uid: 0, gid: 0, content: "${acme_banner}\n"}
  - id: acme-swap-quiet
    title: The kernel does not like to swap
    severity: must
    stage: boot
    guide: [B4]
    rationale: Belt and braces.
    resources:
      - sysctl: {name: vm.swappiness, value: "0"}
`

func site(t testing.TB, files ...baseline.File) (*baseline.Catalogue, error) {
	t.Helper()
	c, err := hardening.Load()
	must.NoError(t, err)
	return c.With(files...)
}

// A site control is rendered and checked like those of the catalogue.
func TestSiteControlsAreControls(t *testing.T) {
	c, err := site(t, baseline.File{Name: "controls/site.yaml", Content: []byte(goodSite)})
	must.NoError(t, err)
	p := checktest.Profile()
	p.Parameters = map[string]string{"acme_banner": "keep out"}
	b, err := c.Compile(p)
	must.NoError(t, err)
	tree, err := b.Overlay()
	must.NoError(t, err)
	if owner := tree.Owner("/etc/issue"); owner != "acme-banner-shown" {
		t.Errorf("the banner belongs to %q", owner)
	}
	banner, _ := b.Find("acme-banner-shown")
	if banner.Title != "The banner of Acme is in place on Vault nodes" || banner.Family != "acme" {
		t.Errorf("%+v", banner)
	}

	j, err := b.JSON()
	must.NoError(t, err)
	decoded, _, err := baseline.DecodeBytes(j)
	must.NoError(t, err)
	again, err := decoded.JSON()
	must.NoError(t, err)
	if !bytes.Equal(j, again) {
		t.Error(firstDifference(string(j), string(again)))
	}

	h := checktest.Node(t, b)
	outcomes := func() (banner, swap control.Outcome, verdict check.Verdict) {
		r := check.Run(t.Context(), decoded, "digest", h, control.StageBoot, check.Options{})
		for _, c := range r.Controls {
			switch c.Control.ID {
			case "acme-banner-shown":
				banner = c.Outcome
			case "acme-swap-quiet":
				swap = c.Outcome
			}
		}
		for _, g := range r.Guide {
			if g.Item.ID == "B4" && !slices.Contains(g.Controls, "acme-swap-quiet") {
				t.Error("a site control that cites the guide is not counted there")
			}
		}
		return banner, swap, r.Verdict
	}
	if banner, swap, verdict := outcomes(); banner != control.Pass || swap != control.Pass || verdict != check.Pass {
		t.Errorf("banner %s, swap %s, verdict %s", banner, swap, verdict)
	}
	h.File("/etc/issue", "welcome\n").File("/proc/sys/vm/swappiness", "60\n")
	if banner, swap, verdict := outcomes(); banner != control.Fail || swap != control.Fail || verdict != check.Fail {
		t.Errorf("broken: banner %s, swap %s, verdict %s", banner, swap, verdict)
	}
}

// Without site controls the baseline is the catalogue's, and the catalogue itself never changes.
func TestWithChangesNothingElse(t *testing.T) {
	plain := checktest.Compile(t, checktest.Profile())
	want, err := plain.Digest()
	must.NoError(t, err)
	c, err := hardening.Load()
	must.NoError(t, err)
	same, err := c.With()
	must.NoError(t, err)
	if _, err := c.With(baseline.File{Name: "site.yaml", Content: []byte(goodSite)}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []*baseline.Catalogue{c, same} {
		b, err := c.Compile(checktest.Profile())
		must.NoError(t, err)
		if got, _ := b.Digest(); got != want {
			t.Errorf("digest %s, want %s", got, want)
		}
	}
}

func TestMistakesOfSiteControlsNameFileAndLine(t *testing.T) {
	cases := map[string]struct{ old, new, place, says string }{
		"unknown key":             {"    fix:", "    fixx:", "controls/site.yaml:11:", `unknown key "fixx"`},
		"unknown kind":            {"- sysctl:", "- sysctll:", "controls/site.yaml:21:", `unknown kind "sysctll"`},
		"family of ours":          {"family: acme", "family: memory", "controls/site.yaml:1:", `family "memory" already exists at memory.yaml:1`},
		"no family":               {"family: acme\n", "", "controls/site.yaml:1:", `family ""`},
		"id of ours":              {"id: acme-swap-quiet", "id: memory-swap-off", "controls/site.yaml:14:", `control "memory-swap-off" already exists at memory.yaml:`},
		"id twice":                {"id: acme-swap-quiet", "id: acme-banner-shown", "controls/site.yaml:14:", "already exists at controls/site.yaml:5"},
		"parameter of ours":       {"name: acme_banner", "name: memory_lock", "controls/site.yaml:3:", `parameter "memory_lock" already exists at memory.yaml:`},
		"unknown guide item":      {"guide: [B4]", "guide: [B99]", "controls/site.yaml:14:", `"B99"`},
		"neither guide nor ref":   {"    refs: [\"ACME 12.3\"]\n", "", "controls/site.yaml:5:", "no reference: set guide"},
		"rationale is missing":    {"    rationale: Legal asks for it.\n", "", "controls/site.yaml:5:", "rationale is missing"},
		"unknown parameter":       {"${acme_banner}", "${acme_baner}", "controls/site.yaml:13:", "${acme_baner}"},
		"bad default":             {"default: authorised use only", "default: 'NO'", "acme_banner", "does not match"},
		"default without a place": {"default: authorised use only", "default: 'NO'", "controls/site.yaml:3:", "acme_banner"},
		"unknown platform":        {"- file:", "- when: {platform: toaster}\n        file:", "controls/site.yaml:5:", `platform "toaster" is not one of cloud, vm, metal`},
		"two conditions":          {"- file:", "- when: {platform: vm}\n        when: {layout: sealed}\n        file:", "controls/site.yaml:14:", `"when" already defined at line 13`},
		"procedure as must":       {"- sysctl: {name: vm.swappiness, value: \"0\"}", "- procedure: {name: acme-talk, reason: Talk.}", "controls/site.yaml:14:", "requires severity should"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			text := strings.Replace(goodSite, c.old, c.new, 1)
			if text == goodSite {
				t.Fatal("the case changes nothing")
			}
			_, err := site(t, baseline.File{Name: "controls/site.yaml", Content: []byte(text)})
			if err == nil || !strings.Contains(hints.Render(err), c.place) || !strings.Contains(hints.Render(err), c.says) {
				t.Errorf("got %v, want it to name %q and say %q", err, c.place, c.says)
			}
		})
	}
	second := baseline.File{Name: "b.yaml", Content: []byte(strings.ReplaceAll(goodSite, "acme-", "other-"))}
	if _, err := site(t, baseline.File{Name: "a.yaml", Content: []byte(goodSite)}, second); err == nil || !strings.Contains(hints.Render(err), `b.yaml:1: family "acme" already exists at a.yaml:1`) {
		t.Errorf("two files of one family: %v", err)
	}
}

// Two values for one thing cannot both be right.
func TestASiteControlCannotOverrideOurs(t *testing.T) {
	text := strings.Replace(goodSite, `name: vm.swappiness, value: "0"`, `name: kernel.sysrq, value: "1"`, 1)
	c, err := site(t, baseline.File{Name: "site.yaml", Content: []byte(text)})
	must.NoError(t, err)
	_, err = c.Compile(checktest.Profile())
	for _, want := range []string{"site.yaml:21:", "acme-swap-quiet", "kernel-keys-restricted", "sysctl:kernel.sysrq", "kernel.yaml:"} {
		if err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%v does not name %s", err, want)
		}
	}
}

// ${…} in a script is the script's own variable where that is what its author must have meant.
func TestVariablesOfScripts(t *testing.T) {
	for script, want := range map[string]string{
		"#!/bin/sh\nfor console in tty1 tty2; do echo hello >/dev/${console}; done": "",
		"#!/bin/sh\nconsole=$(tty)\necho ${console} ${console:-x} $console":         "",
		"#!/bin/bash\nwhile read -r user console; do echo ${console}; done":         "",
		"#!/bin/sh\nf() { local console=\"$1\"; echo ${console}; }":                 "",
		"#!/bin/sh\n. /etc/site.env\necho ${site_name} ${HOME} ${http_proxy}":       "",
		"#!/usr/bin/perl\nmy $console = 1; print \"${console}\"":                    "",
		"#!/usr/bin/node\nfor (const console of list) print(`${console}`)":          "",
		"#!/bin/sh\ncurl https://127.0.0.1:${api_port}/":                            "#!/bin/sh\ncurl https://127.0.0.1:8200/",
		"#!/bin/sh\napi_port=${api_port}\ncurl https://127.0.0.1:${api_port}/":      "#!/bin/sh\napi_port=8200\ncurl https://127.0.0.1:8200/",
		"#!/bin/sh\necho ${acme_banner} ${server.name}":                             "#!/bin/sh\necho authorised use only Vault",
		"#!/bin/sh\necho $${api_port} $${other}":                                    "#!/bin/sh\necho ${api_port} ${other}",
		"port = ${api_port}\nhome = $${api_port} ${HOME}":                           "port = 8200\nhome = ${api_port} ${HOME}",
		"for console in tty1 tty2; do\n  echo hello >/dev/${console}\ndone":         "",
		"[Service]\nEnvironment=console=tty1\nExecStart=/bin/echo ${console}":       "",
		"# clients read api_port here (api_port=1)\nurl = https://${api_port}":      "# clients read api_port here (api_port=1)\nurl = https://8200",
		"$${api_port}": "${api_port}",
	} {
		if want == "" {
			want = script
		}
		quoted, err := json.Marshal(script)
		must.NoError(t, err)
		c, err := site(t, baseline.File{Name: "site.yaml", Content: []byte(strings.Replace(goodSite, `"${acme_banner}\n"`, string(quoted), 1))})
		must.NoError(t, err)
		b, err := c.Compile(checktest.Profile())
		must.NoError(t, err)
		banner, _ := b.Find("acme-banner-shown")
		if got := banner.Resources[0].(*resource.File).Content; got != want {
			t.Errorf("%q became %q, want %q", script, got, want)
		}
		const notice = "site.yaml:13: ${api_port} in this script is replaced by the parameter api_port; for a variable of the script write $${api_port}"
		replaced := strings.HasPrefix(script, "#!") && strings.Contains(want, "8200")
		if got := strings.Join(b.Notices, "\n"); replaced && got != notice || !replaced && got != "" {
			t.Errorf("%q: notices %q", script, got)
		}
	}
	_, err := site(t, baseline.File{Name: "site.yaml", Content: []byte(strings.Replace(goodSite, "${acme_banner}", "${colour}", 1))})
	if err == nil || !strings.Contains(hints.Render(err), "site.yaml:13: unknown variable ${colour}\n  hint: for the text itself write $${colour}") {
		t.Errorf("%v", err)
	}
}

// The time per control is the same for a file of 50 controls, more than a family of the catalogue has, and for one of 500.
func BenchmarkSiteControls(b *testing.B) {
	catalogue, err := hardening.Load()
	must.NoError(b, err)
	for _, size := range []int{50, 500} {
		content := "family: acme\ncontrols:\n"
		for i := range size {
			content += fmt.Sprintf("  - {id: acme-%d, title: A file, severity: should, stage: boot, refs: [ACME], rationale: Because., resources: [{file: {path: /etc/%[1]d, mode: '0644', uid: 0, gid: 0}}]}\n", i)
		}
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			b.SetBytes(int64(len(content)))
			for b.Loop() {
				if _, err := catalogue.With(baseline.File{Name: "site.yaml", Content: []byte(content)}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func FuzzSiteControls(f *testing.F) {
	f.Add([]byte(goodSite))
	f.Add([]byte("family: a\ncontrols: [{id: a-b, resources: [~]}]"))
	f.Add([]byte("family: a\nparameters: [{name: ''}]\ncontrols: []"))
	f.Add([]byte("family: a\ncontrols:\n- id: a-b\n  title: t\n  severity: should\n  stage: image\n  refs: [r]\n  rationale: r\n  when: {server: vault}\n  resources:\n  - procedure: {name: a, reason: r}\n"))
	f.Add([]byte("family: a\ncontrols:\n- id: a-b\n  resources:\n  - file: &f {path: /a, content: *f}\n"))
	// A small catalogue of our own, so that executions are cheap.
	c, err := baseline.Parse(family("memory.yaml", good), nil)
	must.NoError(f, err)
	f.Fuzz(func(t *testing.T, raw []byte) {
		all, err := c.With(baseline.File{Name: "site.yaml", Content: raw})
		if err != nil {
			return
		}
		b, err := all.Compile(checktest.Profile())
		if err != nil {
			return
		}
		j, err := b.JSON()
		must.NoError(t, err)
		decoded, _, err := baseline.DecodeBytes(j)
		if err != nil {
			t.Fatalf("accepted site controls make a baseline that cannot be read: %v", err)
		}
		again, err := decoded.JSON()
		must.NoError(t, err)
		if !bytes.Equal(j, again) {
			t.Error("changed by a round trip")
		}
	})
}
