// Package nodeclient requests operations from nodes, and keeps what it needs for that in a context file.
//
// Everything that a node sends is untrusted text. Pass it through page.Printable before it reaches a terminal.
package nodeclient
