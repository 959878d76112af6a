// Package tree contains the types that Packer's WinRM client names.
package tree

// Node is a part of a document.
type Node interface{ ResValue() string }

// NodeSet is the result of a query.
type NodeSet []Node
