package builder

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/attributes"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// plugin translates the block. `packer validate` does not know the values of data sources and reads no program, so
// known is false if the result contains values that only stand in for them.
func (b PluginConfig) plugin(index int) (p plugins.Plugin, known bool) {
	known = b.SHA256 != ""
	value := func(given, standIn string) string {
		if !strings.Contains(given, packer.Unknown) {
			return given
		}
		known = false
		return standIn
	}
	p = plugins.Plugin{
		Type:    value(b.Type, "secret"),
		Name:    value(b.Name, fmt.Sprintf("plugin%d", index)),
		Version: value(b.Version, fmt.Sprintf("v0.0.%d", index)),
	}
	if p.Version != "" && p.Version[0] >= '0' && p.Version[0] <= '9' {
		p.Version = "v" + p.Version // as the server's catalogue stores it
	}
	p.Command = cmp.Or(value(b.Command, ""), p.DefaultCommand())
	p.SHA256 = strings.ToLower(cmp.Or(value(b.SHA256, ""), strings.Repeat("0", 64)))
	return p, known
}

// planPlugins checks the plugin blocks, hands them to the baseline, and returns the files to install.
func (c *Config) planPlugins(wrong *packer.Errors) (binaries []image.Binary) {
	if _, set := c.Parameters[plugins.Parameter]; set {
		wrong.Add("parameters", "%s: remove the parameter, it is set from the plugin blocks", plugins.Parameter)
	}
	var valid, stated []plugins.Plugin
	for i, block := range c.Plugin {
		place := fmt.Sprintf("plugin %d", i+1)
		if block.Name != "" {
			place = fmt.Sprintf("plugin %q", block.Name)
		}
		p, known := block.plugin(i)
		if block.Source == "" {
			wrong.Add(place, "source: is required: the path of the plugin's binary")
		}
		if err := p.Validate(); err != nil {
			wrong.AddEach(place, err)
			continue
		}
		if p.Type == plugins.KMS && c.Server().ID != "openbao" {
			wrong.Add(place, "type: only OpenBao has plugins of the type %s", plugins.KMS)
			continue
		}
		binary := image.Binary{Source: block.Source, Path: p.Path(c.Server()), Readable: true}
		if known {
			binary.SHA256, stated = p.SHA256, append(stated, p)
		}
		valid = append(valid, p)
		if !slices.ContainsFunc(binaries, func(b image.Binary) bool { return b.Path == binary.Path }) {
			binaries = append(binaries, binary)
		}
	}
	if len(stated) < len(valid) { // whether two blocks have the same program shows when the build has read them
		for i := range valid {
			valid[i].SHA256 = ""
		}
	}
	if err := plugins.Check(valid); err != nil {
		wrong.AddEach("plugin", err)
		return nil
	}
	c.SetPlugins(stated)
	return binaries
}

// hashPlugins computes the digests that the template does not give, and reads how the plugins are linked.
func (c *Config) hashPlugins(ctx context.Context) error {
	for i := range c.Plugin {
		block := &c.Plugin[i]
		sum, err := attributes.ProgramDigest(ctx, block.Source)
		if err != nil {
			return fmt.Errorf("plugin %q: read the binary: %w", block.Name, err)
		}
		if block.SHA256 != "" && !strings.EqualFold(block.SHA256, sum) {
			return hints.With(fmt.Errorf("plugin %q: the SHA-256 of %s is %s, want %s", block.Name, block.Source, sum, block.SHA256),
				"download the file again, or correct sha256 if the file is the intended one")
		}
		block.SHA256 = sum
		c.AddLinking(image.Linking(block.Source))
	}
	if c.Parameters[plugins.LibraryParameter] != "" && c.Linking() == image.Static {
		return hints.With(fmt.Errorf("parameters: %s: the server is linked statically, and cannot load a library", plugins.LibraryParameter),
			"use the HSM build of the server, or add OpenBao's plugin for the seal pkcs11 (see imagebuild help hsm)")
	}
	return nil
}
