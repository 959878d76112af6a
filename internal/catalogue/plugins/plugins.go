// Package plugins describes the external plugins of an image. The builder writes them into one parameter of the
// baseline, and from there they reach the sandbox, the controls, the server's configuration, the manifest and each
// report of a node.
package plugins

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/server"
)

// Parameter is the parameter of the baseline that lists the plugins. Earlier baselines do not contain it.
const Parameter = "server_plugins"

// Max is the largest number of plugins in one image.
const Max = 256

// KMS is the type of a plugin that provides a seal to OpenBao. Such a plugin is not in the cluster's catalogue.
const KMS = "kms"

// Types are the types of plugins, as the servers spell them.
var Types = []string{"auth", "database", KMS, "secret"}

// Plugin is one program in the plugin directory.
type Plugin struct {
	Type    string `json:"type"`
	Name    string `json:"name"`              // in the server's catalogue
	Version string `json:"version,omitempty"` // "v1.2.0"
	Command string `json:"command"`           // the name of the file
	SHA256  string `json:"sha256"`
}

// Directory is the server's plugin_directory. Only root can write there.
func Directory(p server.Product) string { return directories[p.ID] }

var directories = map[string]string{"vault": "/usr/libexec/vault", "openbao": "/usr/libexec/openbao"}

// Path is the plugin's file on a node.
func (p Plugin) Path(of server.Product) string { return Directory(of) + "/" + p.Command }

// DefaultCommand is the name of the file unless a template chooses one. It contains the version, so that two versions
// fit into one image. A seal is always found under its own name.
func (p Plugin) DefaultCommand() string {
	if p.Version == "" || p.Type == KMS {
		return p.Name
	}
	return p.Name + "-" + p.Version
}

// String names the plugin for people: "secret acme v1.2.0".
func (p Plugin) String() string { return strings.TrimSpace(p.Type + " " + p.Name + " " + p.Version) }

// The patterns exclude every character that has a meaning in a unit file, an AppArmor rule or the parameter.
var (
	namePattern    = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)
	commandPattern = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._+-]{0,254}$`)
	versionPattern = lazy.Regexp(`^v(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$`)
	digestPattern  = lazy.Regexp(`^[0-9a-f]{64}$`)
)

// Validate reports each field that is wrong.
func (p Plugin) Validate() error {
	var errs []error
	require := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	require(slices.Contains(Types, p.Type), "type: %q is not one of %s", p.Type, strings.Join(Types, ", "))
	// The servers refuse ".." anywhere in a name or a command.
	require(namePattern().MatchString(p.Name) && !strings.Contains(p.Name, ".."),
		"name: %q must consist of 1 to 128 letters, digits, '_', '-' and single dots", p.Name)
	require(p.Version == "" || versionPattern().MatchString(p.Version),
		"version: %q is not a semantic version such as \"v1.2.0\"", p.Version)
	_, metadata, _ := strings.Cut(p.Version, "+")
	require(!slices.Contains(strings.Split(metadata, "."), "builtin"),
		"version: %q is reserved for the server's own plugins", p.Version)
	// A command that was derived from a wrong name or version is not another mistake.
	derived := len(errs) > 0 && p.Command == p.DefaultCommand()
	require(derived || commandPattern().MatchString(p.Command) && !strings.Contains(p.Command, ".."),
		"command: %q is not a file name of letters, digits, '_', '+', '-' and single dots", p.Command)
	require(p.Type != KMS || p.Command == p.Name, "command: the file of a seal must have the seal's name, %q", p.Name)
	require(digestPattern().MatchString(p.SHA256), "sha256: %q is not a SHA-256 in hex (64 digits)", p.SHA256)
	return errors.Join(errs...)
}

// Check reports the plugins of a list that cannot be in one image together. One file may be listed under several names.
func Check(list []Plugin) error {
	if len(list) > Max {
		return fmt.Errorf("%d plugins are too many: an image can contain %d", len(list), Max)
	}
	var errs []error
	names, files := map[string]bool{}, map[string]Plugin{}
	for _, p := range list {
		other, taken := files[p.Command]
		switch {
		case names[p.String()]:
			errs = append(errs, fmt.Errorf("%s is listed twice: remove one, or give each its version", p))
		case taken && other.SHA256 != p.SHA256:
			errs = append(errs, fmt.Errorf("%s and %s are different programs with the file name %s: set command for one of them",
				other, p, p.Command))
		}
		names[p.String()], files[p.Command] = true, p
	}
	return errors.Join(errs...)
}

// Format returns the value of the parameter: TYPE:NAME:VERSION:COMMAND:SHA256 for each plugin, separated by spaces.
func Format(list []Plugin) string {
	entries := make([]string, len(list))
	for i, p := range list {
		entries[i] = strings.Join([]string{p.Type, p.Name, p.Version, p.Command, p.SHA256}, ":")
	}
	slices.Sort(entries)
	return strings.Join(entries, " ")
}

// Parse reads the value of the parameter, and sorts the plugins by type, name and version.
func Parse(value string) ([]Plugin, error) {
	var list []Plugin
	for entry := range strings.FieldsSeq(value) {
		if len(list) == Max {
			return nil, fmt.Errorf("there are too many plugins: an image can contain %d", Max)
		}
		f := strings.SplitN(entry, ":", 5)
		if len(f) != 5 {
			return nil, fmt.Errorf("%.100q is not TYPE:NAME:VERSION:COMMAND:SHA256", entry)
		}
		p := Plugin{Type: f[0], Name: f[1], Version: f[2], Command: f[3], SHA256: f[4]}
		if err := p.Validate(); err != nil {
			return nil, fmt.Errorf("%.100q: %w", entry, err)
		}
		list = append(list, p)
	}
	if err := Check(list); err != nil {
		return nil, err
	}
	slices.SortFunc(list, func(a, b Plugin) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version))
	})
	return list, nil
}

// Of returns the plugins in the parameters of a baseline, a manifest or a report.
func Of(parameters map[string]string) ([]Plugin, error) {
	list, err := Parse(parameters[Parameter])
	if err != nil {
		return nil, fmt.Errorf("parameter %s: %w", Parameter, err)
	}
	return list, nil
}
