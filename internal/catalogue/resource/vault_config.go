package resource

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// VaultConfig contains requirements for the server's configuration, in HCL or JSON. It is written to /run at boot, so nothing is rendered, and
// images are not checked.
//
// The name of a setting consists of its blocks, labels and key ("listener.tcp.tls_min_version"); "*" matches any one of them. Values are compared
// as the server reads them: true, "true" and 1 are the same, and so are "24h" and "1d". If there are several blocks of a type, such as two
// listeners, the requirements apply to each. They also apply to each value of a setting that several files contain, except where the server
// itself combines the values, whatever the order of the files.
type VaultConfig struct {
	Path string `yaml:"path" json:"path"` // the absolute path of a file, or of a directory of .hcl and .json files
	Name string `yaml:"name" json:"name"` // a name that is unique for the path
	// Also lists further files and directories, if the server is started with several -config arguments.
	Also []string `yaml:"also" json:"also,omitempty"`
	// Require maps required settings to their values. The listener of the block client_listener in node.hcl has files of its
	// own, so a value for tls_cert_file or tls_key_file does not apply to it.
	Require map[string]string `yaml:"require" json:"require,omitempty"`
	// Match maps required settings to a regular expression for the whole value.
	Match map[string]string `yaml:"match" json:"match,omitempty"`
	// AtMost and AtLeast map required settings to a maximum or minimum: a number or a duration ("768h").
	AtMost  map[string]string `yaml:"at_most" json:"at_most,omitempty"`
	AtLeast map[string]string `yaml:"at_least" json:"at_least,omitempty"`
	// AbsentOr maps optional settings to their only allowed value, which is usually the default.
	AbsentOr map[string]string `yaml:"absent_or" json:"absent_or,omitempty"`
	// AbsentOrMatch maps optional settings to a regular expression for the whole value.
	AbsentOrMatch map[string]string `yaml:"absent_or_match" json:"absent_or_match,omitempty"`
	// Forbid lists settings and blocks that must not be set ("storage.raft.retry_join").
	Forbid []string `yaml:"forbid" json:"forbid,omitempty"`
	// Secrets lists names that must not have a plaintext value, as the last element of a setting's name or as NAME=… inside a value or a comment. Values
	// and comments with the format of a known secret are not allowed either.
	Secrets []string `yaml:"secrets" json:"secrets,omitempty"`
	// Alone requires that there are no other configuration files in the directory, and that the file has no setting twice.
	Alone bool `yaml:"alone" json:"alone,omitempty"`
}

var (
	settingName = lazy.Regexp(`^([a-z0-9_-]+|\*)(\.([a-z0-9_-]+|\*))*$`)
	secretName  = lazy.Regexp(`^[a-z0-9_]+$`)
)

// Key implements control.Resource.
func (v *VaultConfig) Key() control.Key {
	return control.Key{Kind: "vault_config", Name: v.Path + "#" + v.Name}
}

// Validate implements control.Resource.
func (v *VaultConfig) Validate() error {
	var r require
	for _, p := range append([]string{v.Path}, v.Also...) {
		r.that(absolute(p), "path %q is not an absolute, clean path", p)
	}
	r.that(slugName().MatchString(v.Name), "name %q is not a slug", v.Name)
	stated := map[string]string{}
	state := func(how string, settings map[string]string, check func(name, value string)) {
		for _, name := range slices.Sorted(maps.Keys(settings)) {
			r.that(settingName().MatchString(name), "setting %q is not a dotted lower-case name (such as listener.tcp.tls_disable)", name)
			before, twice := stated[name]
			// A minimum and a maximum can be combined.
			r.that(!twice || before == "at_least" && how == "at_most", "%s is in both %s and %s", name, before, how)
			stated[name] = how
			check(name, settings[name])
		}
	}
	text := func(string, string) {}
	number := func(name, value string) {
		_, ok := config.Amount(value)
		r.that(ok, "%s: %q is neither a number nor a duration (such as 768h)", name, value)
	}
	state("require", v.Require, text)
	state("absent_or", v.AbsentOr, text)
	state("at_least", v.AtLeast, number)
	state("at_most", v.AtMost, number)
	expression := func(name, value string) {
		_, err := whole(value)
		r.that(err == nil, "%s: %v", name, err)
	}
	state("match", v.Match, expression)
	state("absent_or_match", v.AbsentOrMatch, expression)
	forbidden := map[string]string{}
	for _, name := range v.Forbid {
		forbidden[name] = ""
	}
	state("forbid", forbidden, text)
	for _, name := range v.Secrets {
		r.that(secretName().MatchString(name), "secret %q is not a lower-case name (such as secret_key)", name)
	}
	r.that(len(stated)+len(v.Secrets) > 0 || v.Alone, "no requirement is set")
	return r.err()
}

// matches reports whether an expression matches a whole value.
func matches(expression, value string) bool {
	re, err := whole(expression)
	return err == nil && re.MatchString(value)
}

// Render implements control.Resource.
func (v *VaultConfig) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Verify implements control.Resource.
func (v *VaultConfig) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(v.Key())
	read := serverconfig.Read(h, append([]string{v.Path}, v.Also...)...)
	if v.Alone {
		v.verifyAlone(o, h, read)
	}
	known := reportConfig(o, read)
	if len(v.Secrets) > 0 {
		v.verifySecrets(o, read)
	}
	if !known {
		return o.out
	}
	found := read.Settings
	v.compareAll(o, found, v.Require, "", config.Same)
	v.compareAll(o, found, v.Match, "matches ", matches)
	v.compareAll(o, found, v.AtLeast, "at least ", func(want, got string) bool { return compareAmounts(got, want, 1) })
	v.compareAll(o, found, v.AtMost, "at most ", func(want, got string) bool { return compareAmounts(got, want, -1) })
	for _, name := range slices.Sorted(maps.Keys(v.AbsentOr)) {
		want, got := v.AbsentOr[name], serverconfig.Texts(found.Values(name))
		ok := !slices.ContainsFunc(got, func(g string) bool { return !config.Same(want, g) })
		o.check(v.Path+" "+name, "not set or "+want, cmp.Or(strings.Join(got, ", "), "not set"), ok)
	}
	for _, name := range slices.Sorted(maps.Keys(v.AbsentOrMatch)) {
		want, got := v.AbsentOrMatch[name], serverconfig.Texts(found.Values(name))
		wrong := slices.ContainsFunc(got, func(g string) bool { return !matches(want, g) })
		// The value is not reported: it may be a secret that was set instead of a reference.
		o.check(v.Path+" "+name, "not set or matches "+want, map[bool]string{true: "another value", false: "not set or matches"}[wrong], !wrong)
	}
	for _, name := range v.Forbid {
		got := "not set"
		if set := found.Below(name); set != "" {
			got = set + " is set" // without the value, which may be a secret
		}
		o.equal(v.Path+" "+name, "not set", got)
	}
	return o.out
}

// compareAll checks required settings in each block that can contain them.
func (v *VaultConfig) compareAll(o *observe, found *config.Settings, stated map[string]string, prefix string, holds func(want, got string) bool) {
	for _, name := range slices.Sorted(maps.Keys(stated)) {
		var got []string
		want, ok := stated[name], true
		values := v.withoutClientListener(found, name)
		for _, g := range values {
			if g.Ignored {
				got, ok = append(got, "ignored, because the name is not in lower case"), false
				continue
			}
			got, ok = append(got, g.Text), ok && holds(want, g.Text)
		}
		if len(values) == 0 || found.Missing(name) > 0 {
			got, ok = append(got, "not set"), false
		}
		o.check(v.Path+" "+name, prefix+want, strings.Join(got, ", "), ok)
	}
}

// withoutClientListener returns the values of a setting, except the two files of the listener for clients.
func (v *VaultConfig) withoutClientListener(found *config.Settings, name string) []config.Value {
	values := found.Values(name)
	key, isOfListener := strings.CutPrefix(name, "listener.tcp.")
	isFile := key == "tls_cert_file" || key == "tls_key_file"
	if !isOfListener || !isFile {
		return values
	}
	clients, exists := serverconfig.ClientListener(v.Path, found)
	if !exists {
		return values
	}
	own := slices.Index(values, config.Value{Text: clients.Texts(key)[0]})
	return slices.Delete(slices.Clone(values), own, own+1)
}

// verifyAlone looks for other files that the server would merge if it were started with the directory, and for settings that override another one
// in the same file.
func (v *VaultConfig) verifyAlone(o *observe, h host.Host, read *serverconfig.Config) {
	file := v.Path
	if len(read.Files) > 0 {
		file = read.Files[0].Path // the path may be the directory
	}
	dir := path.Dir(file)
	want := "no other .hcl or .json files"
	names, err := h.ReadDir(dir)
	if err != nil {
		o.missing(dir, want, err)
		return
	}
	got := want
	for _, name := range names {
		if name != path.Base(file) && config.IsFile(name) {
			got = join(got, want, name)
		}
	}
	o.equal(dir, want, got)
	for _, f := range read.Files {
		if f.Settings != nil && len(f.Settings.Twice) > 0 {
			o.check(f.Path, "each setting once", joined(f.Settings.Twice, "")+" more than once", false)
		}
	}
}

// whole compiles a regular expression that must match the whole value.
func whole(expression string) (*regexp.Regexp, error) {
	return regexp.Compile("^(?:" + expression + ")$")
}

// compareAmounts reports whether a value is equal to a limit or on its allowed side: 1 above, -1 below. An invalid value is not.
func compareAmounts(got, bound string, side int) bool {
	g, ok := config.Amount(got)
	b, _ := config.Amount(bound)
	return ok && cmp.Compare(g, b)*side >= 0
}

// reportConfig adds what could not be read of a configuration. It reports whether the settings are known.
func reportConfig(o *observe, c *serverconfig.Config) bool {
	if c.Err != nil {
		o.missing(c.Path, "a configuration file", c.Err)
		return false
	}
	for _, f := range c.Files {
		if f.Err != nil {
			message, fix := hints.Line(f.Err), hints.Of(f.Err)
			o.unknown(f.Path, "valid HCL or JSON", errors.New(strings.TrimSuffix(message+": "+fix, ": ")))
		}
	}
	return c.Settings != nil
}
