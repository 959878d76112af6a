//go:build !embed_hostcheck

package agentbinary

// A development build uses the hostcheck beside itself, where `make plugin` puts it.
var programs map[string][]byte
