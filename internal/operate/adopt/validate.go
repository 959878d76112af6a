package adopt

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// validate lets node.Parse judge node.hcl for the image of the template, and takes out what it refuses. A value of the
// operator is an error instead.
func (p *planner) validate() error {
	image, err := p.image()
	if err != nil {
		return err
	}
	for _, k := range p.node.keys() {
		suspect := isSecret
		if k.answered || k.parent == p.firewallBlock { // a reference or NAME:PORT can look like a secret
			suspect = secrets.HasServerToken
		}
		if slices.ContainsFunc(k.values, suspect) {
			mistake := hclfile.Error{Problem: "the value contains a secret", Hint: "use a reference, or leave the secret out"}
			if err := p.refuse(k, mistake); err != nil {
				return err
			}
		}
	}
	for {
		r := rendering{examples: true}
		r.body(p.node)
		_, err := node.Parse(NodeFile, r.text.Bytes(), image)
		var mistakes node.ConfigErrors
		if !errors.As(err, &mistakes) {
			return err
		}
		// One mistake can cause another, so each line is dealt with once before the file is parsed again.
		refused := map[*item]bool{}
		for _, m := range mistakes {
			k := r.lines[min(max(m.Line, 1), len(r.lines))-1]
			if r.text.Len() > node.MaxConfigSize {
				return fmt.Errorf("write %s: %w", NodeFile, node.ConfigErrors{m})
			}
			if !refused[k] && (!k.isBlock || len(refused) == 0) {
				refused[k] = true
				if err := p.refuse(k, m); err != nil {
					return err
				}
			}
		}
	}
}

// preflight reports what `imagebuild node check` would say about node.hcl and the image of the template.
func (p *planner) preflight() error {
	parameters, err := parametersOf(p.Profile, p.Parameters)
	if err != nil {
		return err
	}
	version, _ := release.Parse(p.Version)
	r := rendering{examples: true}
	r.body(p.node)
	image := validate.Image{Server: p.product, Parameters: parameters, Release: version, Level: feature.Current}
	result, err := validate.Check(NodeFile, r.text.Bytes(), image)
	if err != nil {
		return err
	}
	for _, f := range result.Mistakes {
		p.find(Blocker, NodeFile, "A node refuses the file: "+sentence(f.Message), sentence(cmp.Or(f.Hint, "Correct it with --set")))
	}
	for _, f := range result.Notices {
		p.find(Change, NodeFile, sentence(f.Message), sentence(cmp.Or(f.Hint, "Check that this is intended")))
	}
	return nil
}

func isSecret(value string) bool { return secrets.Redact(value) != value }

// refuse takes a key or a block out of node.hcl, or leaves it to the operator if the file needs it.
func (p *planner) refuse(k *item, mistake hclfile.Error) error {
	problem, hint := mistake.Problem, mistake.Hint
	refusal := hints.With(errors.New(problem), hint)
	if i := slices.IndexFunc(append(k.keys(), k), func(k *item) bool { return k.answered }); i >= 0 {
		return &AnswerError{append(k.keys(), k)[i].path(), refusal}
	}
	for _, list := range p.firewallBlock.items {
		if list.answered && mistake.Cause == list.path() {
			return &AnswerError{list.path(), refusal}
		}
	}
	if k.needed && k.question == "" {
		k.values = nil
		k.ask("A node refuses the old value: "+sentence(secrets.Redact(problem))+" Hint: "+sentence(hint), k.example)
		return nil
	}
	if slices.Contains([]string{"cluster", "api_addr", "cluster_addr", "firewall"}, k.path()) { // the file needs these
		return fmt.Errorf("write %s: %w", NodeFile, refusal)
	}
	p.find(Blocker, k.subject(), "A node refuses this, so node.hcl leaves it out: "+sentence(problem), sentence(hint))
	p.lostSeal = p.lostSeal || k.name == "seal"
	k.remove()
	return nil
}

// renderNode writes node.hcl, and reports the questions that are still open.
func (p *planner) renderNode() {
	if p.lostSeal { // without a seal block, the file would be valid and describe a Shamir seal
		p.node.key("seal").ask("Replace this line by the block of a seal that nodes support.", "transit")
	}
	var r rendering
	r.line(p.node, "# Written by imagebuild adopt. See imagebuild help node-config for the keys, and imagebuild help move for the next steps.")
	open := slices.DeleteFunc(p.node.keys(), func(k *item) bool { return k.question == "" })
	if len(open) > 0 {
		r.line(p.node, "# A node refuses this file until you have replaced the word in capitals below each comment.")
	}
	r.line(p.node, "")
	r.body(p.node)
	p.NodeHCL = hclwrite.Format(r.text.Bytes())
	for _, k := range open {
		if k.path() == "seal" {
			continue // it has a blocker, and no answer can supply a block
		}
		p.find(Question, k.path(), k.question,
			"Replace "+fillIn+" in "+NodeFile+", or pass for example --set "+hints.Quote(k.path()+"="+k.example)+".")
	}
}
