package node

import "slices"

// FixedNames returns the names and addresses that a node requests from its cluster, as far as node.hcl states them. It
// reports false if a template adds others.
func (c *Config) FixedNames() (fixed []string, complete bool) {
	complete = true
	for _, address := range []string{c.APIAddr, c.ClusterAddr} {
		if Templated(address) {
			complete = false
			continue
		}
		fixed = append(fixed, Host(address))
	}
	if c.Join.ServerName != "" {
		fixed = append(fixed, c.Join.ServerName)
	}
	return append(fixed, c.IssuerNames...), complete
}

// SharedLogins returns the bootstrap's logins for people that trust the same CA as the logins of the nodes.
func (c *Config) SharedLogins() []BootstrapLogin {
	if c.Bootstrap == nil {
		return nil
	}
	hasOwnCA := func(l BootstrapLogin) bool { return l.CA != "" && l.CA != c.TLS.CA }
	return slices.DeleteFunc(slices.Clone(c.Bootstrap.Logins), hasOwnCA)
}
