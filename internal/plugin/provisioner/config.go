//go:generate packer-sdc mapstructure-to-hcl2 -type Config

package provisioner

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/hashicorp/packer-plugin-sdk/common"
	"github.com/hashicorp/packer-plugin-sdk/template/config"
	"github.com/hashicorp/packer-plugin-sdk/template/interpolate"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/attributes"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// The comments of the fields below are the reference documentation: `make generate` copies them.

// Config is the block `provisioner "strongroom-harden"`.
type Config struct {
	common.PackerConfig  `mapstructure:",squash"`
	attributes.Hardening `mapstructure:",squash"`

	// The command that runs a script on the machine as root. `{{ .Path }}` is the path of the
	// script, and `{{ .Vars }}` expands to the environment variables in the form `NAME='value'`. Defaults to
	// `{{ .Vars }} sh {{ .Path }}` for the user root, and to `sudo -n env {{ .Vars }} sh {{ .Path }}` for other users.
	// See [Sudo with a password](#sudo-with-a-password).
	ExecuteCommand string `mapstructure:"execute_command"`
	// Environment variables for the scripts in the form `NAME=value`, such as a proxy
	// for the package manager. `PACKER_BUILD_NAME` and `PACKER_BUILDER_TYPE` are always set.
	EnvironmentVars []string `mapstructure:"environment_vars"`
	// The directory on the machine that receives uploads. It needs space for both programs, and
	// may be mounted `noexec`. The provisioner creates a temporary directory in it and removes that at the end.
	// Defaults to the first of `/var/tmp`, `/tmp` and the home directory that the user can write to.
	RemoteFolder string `mapstructure:"remote_folder"`
	// The path on the build machine at which hostcheck's JSON report is saved. Defaults to
	// `NAME-report.json`, where `NAME` is the name of the build. That file is placed in `output-NAME` if the builder
	// has created this directory, and otherwise in the working directory.
	Report string `mapstructure:"report"`

	ctx interpolate.Context
}

// provisionerID names the provisioner in Packer's errors about its configuration.
const provisionerID = "strongroom.harden"

func (c *Config) decode(raws ...any) error {
	return config.Decode(c, &config.DecodeOpts{
		PluginType:         provisionerID,
		Interpolate:        true,
		InterpolateContext: &c.ctx,
		InterpolateFilter:  &interpolate.RenderFilter{Exclude: []string{"execute_command"}},
	}, raws...)
}

// executeValues are the variables of execute_command.
type executeValues struct{ Vars, Path string }

// Defaults of execute_command.
const (
	executeAsRoot = "{{ .Vars }} sh {{ .Path }}"
	executeBySudo = "sudo -n env {{ .Vars }} sh {{ .Path }}"
)

// execute renders execute_command for a script.
func (c *Config) execute(script string, asRoot bool) (string, error) {
	command := executeBySudo
	if asRoot {
		command = executeAsRoot
	}
	ctx := c.ctx
	ctx.Data = &executeValues{Vars: c.variables(), Path: script}
	line, err := interpolate.Render(cmp.Or(c.ExecuteCommand, command), &ctx)
	if err != nil {
		return "", fmt.Errorf("execute_command: %w", err)
	}
	return line, nil
}

// variables are those of environment_vars and Packer's own, quoted as assignments in front of a shell command.
func (c *Config) variables() string {
	var out []string
	for _, v := range append([]string{"PACKER_BUILD_NAME=" + c.PackerBuildName, "PACKER_BUILDER_TYPE=" + c.PackerBuilderType}, c.EnvironmentVars...) {
		name, value, _ := strings.Cut(v, "=")
		out = append(out, name+"="+hints.Quote(value))
	}
	return strings.Join(out, " ")
}

// check reports all errors at once. It compiles the baseline for one distribution, to check the parameters; that of the machine is not known yet.
func (c *Config) check(load func() (*baseline.Catalogue, error)) error {
	var wrong packer.Errors
	c.Defaults(&wrong)
	c.Report = cmp.Or(c.Report, defaultReport(c.PackerBuildName))
	for field, value := range map[string]string{"image_name": c.ImageName, "image_version": c.ImageVersion} {
		if value != "" && !image.ValidName(value) {
			wrong.Add(field, "%q: only lower-case letters, digits, '.', '_' and '-' are allowed", value)
		}
	}
	line, err := c.execute("/path/of/the/script", false)
	switch {
	case err != nil:
		wrong.Add("execute_command", "%w", err)
	case !strings.Contains(line, "/path/of/the/script"):
		wrong.Add("execute_command", "must contain {{ .Path }}, the script to run")
	}
	for _, v := range c.EnvironmentVars {
		if name, _, ok := strings.Cut(v, "="); !ok || !isVariable(name) {
			wrong.Add("environment_vars", "%q is not of the form NAME=value", name)
		}
	}
	if c.RemoteFolder != "" && !strings.HasPrefix(c.RemoteFolder, "/") {
		wrong.Add("remote_folder", "%q is not an absolute path on the machine", c.RemoteFolder)
	}
	c.Signing.CheckBaseline(&wrong)
	c.Compile(load, distribution.Installed, distribution.IDs(distribution.Installed)[0], &wrong)
	return wrong.Err()
}

// isVariable reports whether a name is that of a shell variable.
func isVariable(name string) bool {
	for i, r := range name {
		letter := r == '_' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		if !letter && (i == 0 || r < '0' || r > '9') {
			return false
		}
	}
	return name != ""
}
