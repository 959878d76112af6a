package baseline

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/server"
)

// variables are the values that a control can refer to as ${…}: parameters, and names that depend on server, layout and distribution.
type variables struct {
	texts map[string]string
	lists map[string][]string // parameters with a list type
}

// layoutVariables are remediations that depend on the layout: an image is baked again, a machine is hardened again.
var layoutVariables = map[string]map[string]string{
	distribution.Immutable: {
		"layout.rebuild": "rebuild the image",
		"layout.boot":    "boot the image's own unified kernel image, which contains the kernel command line",
		"layout.sysctl":  "find out what changed the value, and reboot the node; if the report names a sysctl.d file, rebuild the image without it",
	},
	distribution.Installed: {
		"layout.rebuild": "harden the machine again and create a new image of it",
		"layout.boot":    "add the kernel arguments in /usr/lib/strongroom/cmdline.d to the boot loader's configuration (see imagebuild help host-overlay) and reboot",
		"layout.sysctl":  "find out what changed the value, and reboot the node; if the report names a sysctl.d file, remove it first",
	},
}

// goRules are the AppArmor rules for what a Go program reads at its start. On arm64, a library also tries its auxv, and does
// without. No rule can allow only a process's own, and another one's reveals the layout of its memory.
const goRules = `/sys/fs/cgroup/{,**/}cpu.max r,
  /sys/kernel/mm/transparent_hugepage/hpage_pmd_size r,
  deny /proc/[0-9]*/auxv r,`

// variablesOf returns the variables of a profile with resolved parameters.
func (c *Catalogue) variablesOf(p control.Profile) (variables, error) {
	product, err := server.Find(p.Server)
	if err != nil {
		return variables{}, err
	}
	d, err := distribution.Find(p.Layout, p.Distribution)
	if err != nil {
		return variables{}, err
	}
	vars := variables{texts: product.Variables(), lists: d.Lists(p.Layout)}
	vars.texts["apparmor.go"] = goRules
	vars.lists["slots.mounts"] = nil
	if p.Parameters[Slots] == TwoSlots {
		vars.lists["slots.mounts"] = []string{"/efi"}
	}
	vars.lists["platform.mounts"] = nil
	if p.Platform == control.Container {
		vars.lists["platform.mounts"] = []string{"/dev/vda", "/efi", "/proc/sys/net"}
	}
	sandbox, err := plugins.Variables(product, p.Parameters)
	if err != nil {
		return variables{}, err
	}
	maps.Copy(vars.texts, sandbox)
	maps.Copy(vars.texts, d.Variables())
	maps.Copy(vars.texts, layoutVariables[p.Layout])
	maps.Copy(vars.texts, p.Parameters)
	for i := range c.Parameters {
		param := &c.Parameters[i]
		if t, err := param.kind(); err == nil && t.list {
			delete(vars.texts, param.Name)
			vars.lists[param.Name] = strings.Fields(p.Parameters[param.Name])
		}
	}
	return vars, nil
}

// parameterUse matches a parameter, such as ${memory_lock}, or another variable, such as ${server.unit}. A second $ before it, $${…}, means the text itself.
var parameterUse = lazy.Regexp(`\$?\$\{([a-z][a-z0-9_]*(?:\.[a-z_]+)?)\}`)

// substitute copies a node and replaces ${variables}. If a value is only a variable, its type is determined again, so that ${api_port} can be a
// number. An item of a list that is only a list variable is replaced by its entries.
func substitute(node *yaml.Node, vars variables) (*yaml.Node, error) {
	out := *node
	out.Content = nil
	for _, c := range node.Content {
		if entries, ok := vars.list(c); ok && node.Kind == yaml.SequenceNode {
			for _, entry := range entries {
				out.Content = append(out.Content, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: entry, Line: c.Line, Column: c.Column})
			}
			continue
		}
		s, err := substitute(c, vars)
		if err != nil {
			return nil, err
		}
		out.Content = append(out.Content, s)
	}
	if node.Kind != yaml.ScalarNode || !strings.Contains(node.Value, "${") {
		return &out, nil
	}
	var err error
	if out.Value, err = vars.fill(node.Value); err != nil {
		return nil, &lineError{node.Line, err}
	}
	if use := parameterUse().FindString(node.Value); use == node.Value && !strings.HasPrefix(use, "$$") {
		unquote(&out)
		if out.Value == "" {
			out.Tag = "!!null"
		}
	}
	return &out, nil
}

// list returns the entries if a node is only a list variable.
func (vars variables) list(n *yaml.Node) ([]string, bool) {
	if n.Kind != yaml.ScalarNode || !strings.HasPrefix(n.Value, "${") {
		return nil, false
	}
	use := parameterUse().FindStringSubmatch(n.Value)
	if use == nil || use[0] != n.Value {
		return nil, false
	}
	entries, ok := vars.lists[use[1]]
	return entries, ok
}

// fill replaces the ${variables} in a text, but not those that the text sets itself. In a script, those that the catalogue does not have are the
// script's own too.
func (vars variables) fill(text string) (string, error) {
	if !strings.Contains(text, "${") {
		return text, nil
	}
	var errs []error
	isScript := strings.HasPrefix(text, "#!")
	own := sync.OnceValue(func() map[string]bool { return setBy(text) })
	out := parameterUse().ReplaceAllStringFunc(text, func(use string) string {
		if literal, ok := strings.CutPrefix(use, "$$"); ok {
			return "$" + literal
		}
		name := use[len("${") : len(use)-len("}")]
		v, ok := vars.texts[name]
		_, isList := vars.lists[name]
		// The search is slow, and a text can set only a name that it also mentions outside ${…}.
		isOwn := strings.Count(text, name) > strings.Count(text, use) && own()[name]
		switch {
		case isOwn || isScript && !ok && !isList:
			return use
		case isList:
			errs = append(errs, fmt.Errorf("%s is a list, and can only be a whole item of a list", use))
		case !ok:
			errs = append(errs, hints.With(fmt.Errorf("unknown variable %s", use), "for the text itself write $"+use))
		}
		return v
	})
	return out, errors.Join(errs...)
}
