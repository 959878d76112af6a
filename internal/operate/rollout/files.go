package rollout

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// Files are what a rollout is given.
type Files struct {
	Image       string   // the output directory of a bake, or its manifest
	NodeConfigs []string // the node.hcl files that the nodes may have
	InPlace     bool     // the nodes keep their machines
}

// ReadTarget reads the files, and fails if the image would refuse a node.hcl. It passes each finding to report.
func (f Files) ReadTarget(report func(string)) (Target, error) {
	baked, err := ReadBaked(f.Image, f.NodeConfigs)
	if err != nil {
		return Target{}, err
	}
	if err := baked.level.Check("the image"); err != nil {
		return Target{}, err
	}
	if err := baked.checkNodeConfigs(f.InPlace, report); err != nil {
		return Target{}, err
	}
	target := baked.Target
	if f.InPlace { // An upgrade delivers no node.hcl, so another file does not make a node outdated.
		target.Checked = target.Configs
		target.Configs = nil
	}
	return target, nil
}

// checkNodeConfigs also adds the files' audit devices to the target.
func (b *Baked) checkNodeConfigs(inPlace bool, report func(string)) error {
	if len(b.NodeConfigs) == 0 {
		return nil
	}
	image, err := b.Image()
	if err != nil {
		return err
	}
	image.Past = []validate.Phase{validate.Bootstrap} // the cluster exists
	if inPlace {
		image.Past = append(image.Past, validate.FirstBoot)
	}
	mistakes := 0
	for _, file := range b.NodeConfigs {
		result, err := validate.Check(file.Name, file.Content, image)
		if err != nil {
			return err
		}
		for _, mistake := range result.Mistakes {
			report(mistake.Text(result.File))
		}
		for _, notice := range result.Notices {
			notice.Message = "notice: " + notice.Message
			report(notice.Text(result.File))
		}
		mistakes += len(result.Mistakes)
		if !result.Valid {
			continue
		}
		if err := b.Declare(render.DeclaredAudit(image.Server, result.Config.Audit)); err != nil {
			return fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	if mistakes > 0 {
		return fmt.Errorf("found %s in node.hcl, so nothing was changed", page.Plural(mistakes, "mistake", "mistakes"))
	}
	return nil
}
