package baseline

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
)

// A site keeps the names of its families, controls and parameters when the catalogue takes the same ones later. Nothing of the catalogue is
// dropped for that. A family is shared, and one of two controls or parameters gets a prefix.
const (
	// controlPrefix goes to the catalogue's control, because the site's waivers and alerts mean the site's.
	controlPrefix = "strongroom-"
	// parameterPrefix goes to the site's parameter, because the programs of every release look the catalogue's up by its name. The site's files and
	// templates go on using the name without it.
	parameterPrefix = "site_"
)

// reservedDeclarations returns the declared names that a site cannot use.
func (c *Catalogue) reservedDeclarations() map[string]string {
	declared := maps.Clone(c.declared)
	maps.DeleteFunc(declared, func(key, _ string) bool {
		what, name, _ := strings.Cut(key, " ")
		return !reserved(what, name)
	})
	return declared
}

// yieldControls renames the controls of the catalogue whose IDs a site uses.
func (c *Catalogue) yieldControls() {
	sites := map[string]entry{}
	for _, e := range c.entries {
		if e.site {
			sites[e.id] = e
		}
	}
	for i, e := range c.entries {
		theirs, taken := sites[e.id]
		if e.site || !taken || reserved("control", e.id) {
			continue
		}
		c.entries[i].id = controlPrefix + e.id
		c.notices = append(c.notices, fmt.Sprintf("%s: the catalogue has a control %s too, which is called %s in this baseline",
			place(theirs.file, theirs.line), e.id, c.entries[i].id))
	}
}

// separateParameters renames the parameters of a site whose names the catalogue uses.
func (c *Catalogue) separateParameters() {
	c.siteNames = map[string]string{}
	for i := c.builtIn; i < len(c.Parameters); i++ {
		name := c.Parameters[i].Name
		isOurs := name == privilegedPort || hasParameter(c.Parameters[:c.builtIn], name)
		if !isOurs || reserved("parameter", name) {
			continue
		}
		stored := parameterPrefix + name
		for hasParameter(c.Parameters, stored) {
			stored = parameterPrefix + stored
		}
		at := c.declared["parameter "+name]
		c.declared["parameter "+stored] = at
		c.Parameters[i].Name = stored
		c.siteNames[name] = stored
		c.notices = append(c.notices, fmt.Sprintf("%s: the catalogue uses the name %s too, so the baseline calls this parameter %s", at, name, stored))
	}
	for _, e := range c.entries {
		if !e.site {
			continue
		}
		renameKeys(e.when, c.siteNames)
		for _, r := range e.resources {
			renameKeys(r.when, c.siteNames)
		}
	}
}

func hasParameter(parameters []Parameter, name string) bool {
	return slices.ContainsFunc(parameters, func(p Parameter) bool { return p.Name == name })
}

func renameKeys[V any](m map[string]V, names map[string]string) {
	for from, to := range names {
		if value, ok := m[from]; ok {
			delete(m, from)
			m[to] = value
		}
	}
}

// WithStoredNames returns the parameters that a user has set under the names that they have in a baseline. A name that both the site and the
// catalogue use means the site's parameter, unless that is set under its stored name too. In the result it therefore means the catalogue's.
func (c *Catalogue) WithStoredNames(given map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, given)
	for _, p := range c.Parameters[c.builtIn:] {
		for written, stored := range c.siteNames {
			_, isSet := all[stored]
			if stored != p.Name || isSet {
				continue
			}
			value, isGiven := all[written]
			if !isGiven {
				value = p.Default
			}
			delete(all, written)
			all[stored] = value
		}
	}
	return all
}

// variablesFor returns the variables as a control sees them. In a site's control, the site's parameters hide those of the catalogue.
func (c *Catalogue) variablesFor(e entry, vars variables) variables {
	if !e.site || len(c.siteNames) == 0 {
		return vars
	}
	seen := variables{maps.Clone(vars.texts), maps.Clone(vars.lists)}
	for written, stored := range c.siteNames {
		delete(seen.texts, written)
		delete(seen.lists, written)
		renameKeys(seen.texts, map[string]string{stored: written})
		renameKeys(seen.lists, map[string]string{stored: written})
	}
	return seen
}

// laterParameters came with the release 14af6f49, as did [feature.ServerBlock].
var laterParameters = []string{
	"lockout_threshold_limit", "lockout_time_minimum", "member_port", "network_timeout", "operator_port", "pkcs11_devices", "pkcs11_files",
	"pkcs11_library", "proxy_client_certificates", "proxy_networks", "request_json_limit", "request_size_limit", "request_time_limit",
	"resolver_port", "seed_keys", "seed_wait", "server_plugins", "slots", "trial_timeout", "upgrade_keys", "upload_timeout", "usb_storage",
	"watchdog_timeout",
}

// separateEarlierParameters renames those of laterParameters that the baseline of an earlier release has. They are a site's, and hostcheck would
// configure the host from them.
func separateEarlierParameters(parameters map[string]string) {
	if feature.OfBaseline(parameters).Has(feature.ServerBlock) {
		return
	}
	for _, name := range laterParameters {
		renameKeys(parameters, map[string]string{name: parameterPrefix + name})
	}
}
