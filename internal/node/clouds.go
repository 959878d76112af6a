package node

import (
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/discover"
)

// optionsOf returns the keys of a block that a cloud contributes.
func optionsOf(b cloud.Block) []option {
	kinds := map[cloud.Kind]valueKind{
		cloud.TextKey: kindText, cloud.BoolKey: kindBool, cloud.EndpointKey: kindEndpoint, cloud.SecretKey: kindSnapshotSecret,
	}
	var options []option
	for _, k := range b.Keys {
		options = append(options, option{name: k.Name, kind: kinds[k.Kind], required: k.Required, usual: k.Default})
	}
	return options
}

// checkWithCloud runs the cloud's own checks of its block.
func checkWithCloud(at locator, b cloud.Block, o cloud.Options, errs *ConfigErrors) {
	if b.Check != nil {
		addProblems(at, b.Check(o), errs)
	}
}

func addProblems(block locator, problems []cloud.Problem, errs *ConfigErrors) {
	for _, p := range problems {
		at := block.body.SrcRange
		if p.Key != "" {
			at = block.attribute(p.Key)
		}
		errs.add(at, p.Hint, "%s", p.Text)
	}
}

func checkAutoJoin(at locator, text string, errs *ConfigErrors) {
	addProblems(at, discover.Check(text), errs)
}
