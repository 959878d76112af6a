// Package vault is the client of a server's HTTP API, Vault's or OpenBao's: this node's own server or another member of its cluster.
//
// Unlike hashicorp/vault/api it reads no environment variables, follows no redirects, bounds every response, and wipes the buffers that held one.
// docs/development/code.md#design-decisions compares the two.
package vault
