package rollout

import (
	"maps"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
)

// changeOfImage gives the members and the target the default parameters, with some changes. "absent" deletes one.
func (p *played) changeOfImage(r *Rollout, before, after map[string]string) *Rollout {
	defaults := checktest.Compile(p.t, checktest.Profile()).Profile.Parameters
	with := func(changes map[string]string) map[string]string {
		parameters := maps.Clone(defaults)
		maps.Copy(parameters, changes)
		maps.DeleteFunc(parameters, func(_, value string) bool { return value == "absent" })
		return parameters
	}
	for id := range p.agents {
		p.edit(id, func(n *Node) { n.Profile.Parameters = with(before) })
	}
	r.Target.Parameters = with(after)
	return r
}

const replacesAll = "remove n3, replace n3, remove n2, replace n2, step down, remove n1, replace n1"

var encrypts = map[string]string{"data_encryption": "tpm"}

func TestRolloutWarnsOfAStricterImage(t *testing.T) {
	type set = map[string]string
	ships := set{"log_shipping": "journal-upload"}
	for name, c := range map[string]struct {
		before, after set
		stricter      string
	}{
		"the same parameters":     {encrypts, encrypts, ""},
		"encryption begins":       {set{"data_encryption": "absent"}, encrypts, "data_encryption"},
		"encryption ends":         {encrypts, nil, ""},
		"log shipping begins":     {nil, ships, ""},
		"log shipping ends":       {ships, nil, "log_shipping"},
		"another port for logs":   {ships, set{"log_shipping": "journal-upload", "log_port": "443"}, "log_port"},
		"a port that nobody uses": {nil, set{"log_port": "443"}, ""},
		"metadata is closed":      {nil, set{"metadata_egress": ""}, "metadata_egress"},
		"metadata is opened":      {set{"metadata_egress": ""}, nil, ""},
		"a later release":         {set{"extra_server_settings": "absent"}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 3, func(t *testing.T, p *played) {
				r := p.changeOfImage(p.rollout(), c.before, c.after)
				p.expect(r, "", replacesAll)
				if warns := c.stricter != ""; p.hasPrinted("node.hcl") != warns || !p.hasPrinted(c.stricter) {
					t.Errorf("it has printed %q", p.printed)
				}
			})
		})
	}
}

func TestUncheckedNodeConfigIsOnlyAWarning(t *testing.T) {
	for name, prepare := range map[string]func(*played) *Rollout{
		"new nodes join first": func(p *played) *Rollout { return p.changeOfImage(p.addFirst(), nil, encrypts) },
		"in place": func(p *played) *Rollout {
			return p.changeOfImage((&playedSlots{played: p}).rollout(), nil, map[string]string{"metadata_egress": ""})
		},
		"a member that is down goes first": func(p *played) *Rollout {
			p.Server("n3").Dies = longAgo
			return p.changeOfImage(p.rollout(), nil, encrypts)
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 3, func(t *testing.T, p *played) {
				if err := prepare(p).Apply(t.Context()); err != nil || !p.hasPrinted("warning: the new nodes may refuse their node.hcl") {
					t.Errorf("%v; it has printed %q", err, p.printed)
				}
			})
		})
	}
}

func TestStricterImageCausesNoWarningWithEvidence(t *testing.T) {
	play(t, 3, func(t *testing.T, p *played) {
		r := p.changeOfImage(p.rollout(), nil, encrypts)
		r.Target.Configs, p.next.Config = []string{"digest"}, "digest"
		p.expect(r, "", replacesAll)
		requireNoWarning(t, p)
	})
	play(t, 3, func(t *testing.T, p *played) {
		r := p.changeOfImage(p.rollout(), nil, encrypts)
		p.edit("n3", func(n *Node) { *n = newNode })
		p.expect(r, "", "remove n2, replace n2, step down, remove n1, replace n1")
		requireNoWarning(t, p)
	})
}

func requireNoWarning(t *testing.T, p *played) {
	t.Helper()
	if p.hasPrinted("node.hcl") {
		t.Errorf("it has printed %q", p.printed)
	}
}

func TestInPlaceWarnsOfAMemberWhoseFileWasNotChecked(t *testing.T) {
	for file, warns := range map[string]bool{"checked": false, "another": true} {
		play(t, 3, func(t *testing.T, p *played) {
			r := p.changeOfImage((&playedSlots{played: p}).rollout(), nil, map[string]string{"metadata_egress": ""})
			r.Target.Checked = []string{"checked"}
			for id, config := range map[string]string{"n1": "checked", "n2": file, "n3": "checked"} {
				p.edit(id, func(n *Node) { n.Config = config })
			}
			p.expect(r, "", "stage, upgrade n3, upgrade n2, upgrade n1")
			if p.hasPrinted("differs from the image of n2 in metadata_egress") != warns {
				t.Errorf("with the file %s, it has printed %q", file, p.printed)
			}
		})
	}
}
