package answerfile

import (
	_ "embed" // the options
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

//go:embed testdata/kickstart-options.yaml
var kickstartOptions []byte

// RHEL 9 and 10 accept each option that is rendered or that Check supports. TestKickstartIsKickstart also checks the values, where pykickstart is installed.
func TestKickstartOptionsExist(t *testing.T) {
	var accepted map[string][]string
	if err := yaml.Unmarshal(kickstartOptions, &accepted); err != nil {
		t.Fatal(err)
	}
	for name, c := range commands {
		options, ok := accepted[name]
		if !ok {
			t.Errorf("no release has the command %s", name)
		}
		for o := range strings.FieldsSeq(c.options) {
			if o = strings.TrimSuffix(o, "="); !slices.Contains(options, o) {
				t.Errorf("%s --%s is supported, but not accepted by both releases", name, o)
			}
		}
	}
	static := config(t, "rhel/9")
	static.Proxy = "http://proxy.example:3128"
	static.Network = &Network{Address: "192.0.2.10/24", Gateway: "192.0.2.1", Nameserver: []string{"192.0.2.53"}}
	for _, c := range []Config{config(t, "rhel/10"), static} {
		lines, wrong := kickstartLines(string(render(c, someDigest)))
		if len(wrong) > 0 || len(lines) < 20 {
			t.Fatalf("%d lines: %v", len(lines), wrong)
		}
		for _, l := range lines {
			for _, word := range l.words[1:] {
				option, isOption := strings.CutPrefix(word, "--")
				option, _, _ = strings.Cut(option, "=")
				if isOption && !strings.HasPrefix(l.words[0], "%") && !slices.Contains(accepted[l.words[0]], option) {
					t.Errorf("%s --%s is rendered, but not accepted by both releases", l.words[0], option)
				}
			}
		}
	}
}

// Of two partitions that grow, Anaconda places the one with the larger --size first, and with equal sizes the one without --maxsize. Only the last
// partition can be enlarged with the disk.
func TestKickstartPutsTheDataLast(t *testing.T) {
	c := config(t, "rhel/9")
	lines, _ := kickstartLines(string(render(c, someDigest)))
	growing := map[string]int{}
	for _, l := range lines {
		if l.words[0] != "part" || !slices.Contains(l.words, "--grow") {
			continue
		}
		for _, word := range l.words {
			if size, ok := strings.CutPrefix(word, "--size="); ok {
				growing[l.words[1]], _ = strconv.Atoi(size)
			}
		}
	}
	if len(growing) != 2 || growing[c.Data] == 0 || growing[c.Data] >= growing[c.Audit] {
		t.Errorf("the partitions that grow have the sizes %v; %s must have the smallest", growing, c.Data)
	}
}
