package adopt

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/base/hcldepth"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
)

// Result is what [Plan.Write] has saved, with the edits that people have made since.
type Result struct {
	NodeHCL    []byte
	Config     *node.Config
	Server     string
	Version    string // empty if it is not known
	Parameters map[string]string
	Plugins    []PluginBlock
	// Further names what people have added to the template.
	Further []string
}

// PluginBlock is a block of the template.
type PluginBlock struct {
	Name    string `hcl:"name"`
	Type    string `hcl:"type"`
	Version string `hcl:"version,optional"`
	Source  string `hcl:"source"`
	Command string `hcl:"command"`
	SHA256  string `hcl:"sha256"`
}

const maxTemplate = 1 << 20

// ReadResult refuses a result that still has questions.
func ReadResult(directory string) (*Result, error) {
	const hint = "name the directory that imagebuild adopt --output has written"
	source, err := text.ReadFileUpTo(filepath.Join(directory, TemplateFile), maxTemplate)
	if err != nil {
		return nil, hints.With(err, hint)
	}
	r, err := parseTemplate(directory, source)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(directory, NodeFile)
	content, err := text.ReadFileUpTo(path, node.MaxConfigSize)
	if err != nil {
		return nil, hints.With(err, hint)
	}
	r.NodeHCL, err = text.UTF8(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	image := node.ImageOf(r.Server, r.Parameters)
	image.Bounds = nil // The template states only those parameters that differ from the defaults.
	r.Config, err = node.Parse(path, r.NodeHCL, image)
	if err != nil && bytes.Contains(r.NodeHCL, []byte(fillIn)) {
		return nil, hints.With(fmt.Errorf("%s still contains %s", path, fillIn),
			"answer the questions of imagebuild adopt with --set")
	}
	return r, err
}

// templateReader collects the mistakes in a template.
type templateReader struct {
	Result
	scope *hcl.EvalContext
	wrong hcl.Diagnostics
}

func parseTemplate(directory string, source []byte) (*Result, error) {
	path := filepath.Join(directory, TemplateFile)
	body, err := hcldepth.Parse(source, path)
	if err != nil {
		return nil, err
	}
	root := cty.ObjectVal(map[string]cty.Value{"root": cty.StringVal(directory)})
	t := templateReader{scope: &hcl.EvalContext{Variables: map[string]cty.Value{"path": root}}}
	for _, block := range body.Blocks {
		switch {
		case block.Type == "variable" && slices.Equal(block.Labels, []string{"server_version"}):
			t.decode(block, "default", &t.Version)
		case block.Type == "data":
			t.noteFurther(block, "product", "version")
		case block.Type == "source":
			t.readSource(block)
		case block.Type == "build":
			t.noteFurther(block, "sources")
		}
	}
	if t.wrong.HasErrors() {
		return nil, hints.With(t.wrong, "write the value out, as imagebuild adopt does")
	}
	if t.Server != "vault" && t.Server != "openbao" {
		return nil, fmt.Errorf("%s has no source with a profile of vault or openbao", path)
	}
	return &t.Result, nil
}

func (t *templateReader) decode(block *hclsyntax.Block, name string, into any) {
	if attribute := block.Body.Attributes[name]; attribute != nil {
		t.wrong = t.wrong.Extend(gohcl.DecodeExpression(attribute.Expr, t.scope, into))
	}
}

func (t *templateReader) readSource(source *hclsyntax.Block) {
	var profile string
	t.decode(source, "profile", &profile)
	t.Server, _, _ = strings.Cut(profile, "/")
	t.decode(source, "parameters", &t.Parameters)
	t.noteFurther(source, "image_name", "image_version", "profile", "parameters", "output_directory", "plugin", t.Server)
	for _, block := range source.Body.Blocks {
		if block.Type == "plugin" {
			var plugin PluginBlock
			t.wrong = t.wrong.Extend(gohcl.DecodeBody(block.Body, t.scope, &plugin))
			t.Plugins = append(t.Plugins, plugin)
		}
	}
}

func (t *templateReader) noteFurther(parent *hclsyntax.Block, written ...string) {
	present := slices.Sorted(maps.Keys(parent.Body.Attributes))
	for _, block := range parent.Body.Blocks {
		present = append(present, block.Type)
	}
	for _, name := range present {
		if !slices.Contains(written, name) && !slices.Contains(t.Further, name) {
			t.Further = append(t.Further, name)
		}
	}
}
