// Package selfunseal lets a node's TPM remember the key shares that their holders have given it, and unseals the node's
// own server with them. docs/operate/seals.md#let-nodes-unseal-themselves explains the design.
//
// No function of this package returns a share. Shares go only to the local server.
package selfunseal
